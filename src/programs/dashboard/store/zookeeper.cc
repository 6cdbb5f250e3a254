#include "programs/dashboard/store/zookeeper.h"

#include <array>
#include <utility>

#include "base/check.h"

namespace banyan::dashboard {
namespace {

constexpr Duration kTick = 200ms, kPatience = 1s;
constexpr std::int32_t kTimeoutMs = 2000;  // the servers may make it longer
constexpr std::int32_t kPingNumber = -2;

template <class Int>
void put(std::string& out, Int value) {
  for (int shift = static_cast<int>(sizeof value) * 8 - 8; shift >= 0; shift -= 8)
    out += static_cast<char>(static_cast<std::uint64_t>(value) >> shift);
}

void put_text(std::string& out, Bytes text) {
  put(out, static_cast<std::int32_t>(text.size()));
  out += text;
}

// Reads what has come; what is missing is 0.
struct Reader {
  Bytes rest;

  template <class Int>
  Int take() {
    std::uint64_t value = 0;
    for (std::size_t i = 0; i < sizeof(Int); ++i)
      value = value << 8U | (i < rest.size() ? static_cast<unsigned char>(rest[i]) : 0U);
    rest.remove_prefix(std::min(rest.size(), sizeof(Int)));
    return static_cast<Int>(value);
  }
  std::string take_text() {
    const auto size = std::max(take<std::int32_t>(), 0);
    const Bytes text = rest.substr(0, static_cast<std::size_t>(size));
    rest.remove_prefix(text.size());
    return std::string(text);
  }
  void take_stat(ZooKeeper::Reply& reply) {
    for (int i = 0; i < 4; ++i) (void)take<std::int64_t>();
    reply.version = take<std::int32_t>();
    for (int i = 0; i < 2; ++i) (void)take<std::int32_t>();
    reply.owner = take<std::int64_t>();
  }
};

}  // namespace

ZooKeeper::ZooKeeper(Loop& loop, std::vector<Address> servers)
    : loop_(loop), servers_(std::move(servers)) {
  connect();
  tick();
}

ZooKeeper::~ZooKeeper() { loop_.cancel(timer_); }

// ---- The session.

void ZooKeeper::connect() {
  // Replies are matched by their order, so no request may be left from the last connection.
  CHECK(!is_open_ && waiting_.empty() && output_.empty());
  greeted_ = heard_ = loop_.now();
  stream_ = loop_.connect(servers_[current_], *this);
}

void ZooKeeper::disconnect(const std::string& why) {
  trouble_ = "ZooKeeper " + servers_[current_].to_string() + ": " + why;
  current_ = (current_ + 1) % servers_.size();
  stream_.reset();
  is_open_ = false;
  output_.clear();
  input_.clear();
  for (Waiting& each : std::exchange(waiting_, {}))
    if (each.on_reply) each.on_reply(fail(Errc::timed_out, trouble_));
}

void ZooKeeper::greet() {
  std::string body;
  put(body, std::int32_t{0});
  put(body, last_change_);
  put(body, kTimeoutMs);
  put(body, session_);
  put_text(body, password_);
  put_text(output_, body);
  send();
}

void ZooKeeper::take_greeting(Bytes frame) {
  Reader reader{frame};
  (void)reader.take<std::int32_t>();
  timeout_ = std::chrono::milliseconds(reader.take<std::int32_t>());
  session_ = reader.take<std::int64_t>();
  password_ = reader.take_text();
  if (timeout_ <= 0us || session_ == 0) {  // the old one has ended
    session_ = 0;
    password_.assign(16, '\0');
    return disconnect("the session has ended");
  }
  is_open_ = true;
  ends_at_ = greeted_ + timeout_;
  trouble_.clear();
}

void ZooKeeper::tick() {
  const Instant now = loop_.now();
  if (stream_ != nullptr && now - heard_ >= kPatience) disconnect("no answer in time");
  if (stream_ == nullptr)
    connect();
  else if (is_open_ && waiting_.empty())
    ask(Type::ping, "", nullptr);
  timer_ = loop_.call_after(kTick, [this] { tick(); });
}

// ---- Requests.

void ZooKeeper::ask(Type type, const std::string& body, OnReply on_reply) {
  if (!is_open_) {
    loop_.call_after(0us, [why = trouble_, on_reply = std::move(on_reply)]() mutable {
      on_reply(fail(Errc::closed, why));
    });
    return;
  }
  std::string request;
  put(request, type == Type::ping ? kPingNumber : ++last_number_);
  put(request, static_cast<std::int32_t>(type));
  put_text(output_, request + body);
  waiting_.push_back({type, loop_.now(), std::move(on_reply)});
  loop_.call_after(0us, [this] { send(); });
}

void ZooKeeper::send() {
  while (stream_ != nullptr && !output_.empty()) {
    const IoResult result = stream_->write(output_);
    if (result.status == IoResult::Status::would_block) return stream_->watch_writable(true);
    if (result.status != IoResult::Status::ok) return disconnect("the connection broke");
    output_.erase(0, result.count);
  }
  if (stream_ != nullptr) stream_->watch_writable(false);
}

void ZooKeeper::on_readable() {
  std::array<char, 65536> chunk;
  const IoResult got = stream_->read(chunk.data(), chunk.size());
  if (got.status == IoResult::Status::would_block) return;
  if (got.status != IoResult::Status::ok) return disconnect("the connection broke");
  heard_ = loop_.now();
  input_.append(chunk.data(), got.count);
  while (input_.size() >= 4) {
    const std::size_t size = Reader{input_}.take<std::uint32_t>();
    if (input_.size() - 4 < size) return;
    const std::string frame = input_.substr(4, size);
    input_.erase(0, size + 4);
    is_open_ ? take(frame) : take_greeting(frame);
  }
}

// Replies come in the order of the requests.
void ZooKeeper::take(Bytes frame) {
  Reader reader{frame};
  const auto number = reader.take<std::int32_t>();
  last_change_ = std::max(last_change_, reader.take<std::int64_t>());
  Reply reply{.code = static_cast<Code>(reader.take<std::int32_t>())};
  if (waiting_.empty() || (number == kPingNumber) != (waiting_.front().type == Type::ping))
    return disconnect("an answer was not expected");
  Waiting asked = std::move(waiting_.front());
  waiting_.pop_front();
  ends_at_ = std::max(ends_at_, asked.sent + timeout_);
  if (!asked.on_reply) return;
  if (reply.code == Code::ok) {
    if (asked.type == Type::get) reply.data = reader.take_text();
    if (asked.type == Type::list)
      for (auto left = reader.take<std::int32_t>(); left > 0; --left)
        reply.children.push_back(reader.take_text());
    if (asked.type == Type::get || asked.type == Type::exists || asked.type == Type::set)
      reader.take_stat(reply);
  }
  asked.on_reply(std::move(reply));
}

void ZooKeeper::create(const std::string& path, Bytes data, bool is_ephemeral, OnReply on_reply) {
  constexpr std::int32_t kAllRights = 31;
  std::string body;
  put_text(body, path);
  put_text(body, data);
  put(body, std::int32_t{1});
  put(body, kAllRights);
  put_text(body, "world");
  put_text(body, "anyone");
  put(body, std::int32_t{is_ephemeral});
  ask(Type::create, body, std::move(on_reply));
}

void ZooKeeper::set(const std::string& path, Bytes data, std::int32_t version, OnReply on_reply) {
  std::string body;
  put_text(body, path);
  put_text(body, data);
  put(body, version);
  ask(Type::set, body, std::move(on_reply));
}

void ZooKeeper::remove(const std::string& path, std::int32_t version, OnReply on_reply) {
  std::string body;
  put_text(body, path);
  put(body, version);
  ask(Type::remove, body, std::move(on_reply));
}

void ZooKeeper::get(const std::string& path, OnReply on_reply) {
  std::string body;
  put_text(body, path);
  ask(Type::get, body + '\0', std::move(on_reply));
}

void ZooKeeper::exists(const std::string& path, OnReply on_reply) {
  std::string body;
  put_text(body, path);
  ask(Type::exists, body + '\0', std::move(on_reply));
}

void ZooKeeper::list(const std::string& path, OnReply on_reply) {
  std::string body;
  put_text(body, path);
  ask(Type::list, body + '\0', std::move(on_reply));
}

}  // namespace banyan::dashboard

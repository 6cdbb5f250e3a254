#include "programs/dashboard/store/zookeeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"

namespace banyan::dashboard {
namespace {

using zookeeper::put;
using zookeeper::put_text;

constexpr Duration kTick = 200ms, kSilenceTimeout = 1s;
constexpr Duration kSessionResumeTimeout = 2s;  // time to find a server that continues the session
constexpr std::int32_t kTimeoutMs = 2000;       // the servers may make it longer
constexpr std::int32_t kPingNumber = -2, kLoginNumber = -4;
constexpr std::size_t kFrameBytesMax = std::size_t{64} << 20U, kLargeRequestBytes = 4096;
constexpr const char* kForeignAnswer = "the answer is not in ZooKeeper's protocol";

// After these, the connection is of no use, and the fate of a request is unknown.
bool ends_connection(zookeeper::Code code) {
  using enum zookeeper::Code;
  return code == connection_loss || code == operation_timeout || code == request_timeout ||
         code == session_expired || code == session_moved || code == auth_failed ||
         code == login_required;
}

void put_acl(std::string& out, std::int32_t rights, Bytes scheme, Bytes identity) {
  put(out, rights);
  put_text(out, scheme);
  put_text(out, identity);
}

}  // namespace

ZooKeeper::ZooKeeper(Loop& loop, StorePlace place) : loop_(loop), place_(std::move(place)) {
  forget_session();
  connect();
  tick();
}

ZooKeeper::~ZooKeeper() { loop_.cancel(timer_); }

// ---- Causes.

std::string ZooKeeper::name_server(Bytes cause) const {
  return fmt::format("ZooKeeper {}: {}", place_.servers[current_].to_string(), cause);
}

// A server that is down must not hide why another one refuses the dashboard.
std::string ZooKeeper::trouble() const {
  std::string all;
  for (const auto& [server, cause] : failures_) all += (all.empty() ? "" : "; ") + cause;
  return all.empty() ? "ZooKeeper has not answered yet" : all;
}

std::string ZooKeeper::describe(const Result<Reply>& reply, Bytes action) const {
  if (!reply) return reply.error().describe();
  return name_server(fmt::format("cannot {}: {}", action, zookeeper::describe(reply->code)));
}

// ---- The session.

void ZooKeeper::connect() {
  // Replies are matched by their order, so no request may be left from the last connection.
  CHECK(!is_open_ && waiting_.empty() && output_.empty());
  greeted_ = heard_ = loop_.now();
  stream_ = loop_.connect(place_.servers[current_], *this);
}

void ZooKeeper::disconnect(const std::string& why) {
  failures_[current_] = name_server(why);
  current_ = (current_ + 1) % place_.servers.size();
  stream_.reset();
  is_open_ = false;
  output_.clear();
  input_.clear();
  for (Waiting& each : std::exchange(waiting_, {}))
    if (each.on_reply) each.on_reply(fail(Errc::timed_out, trouble()));
}

// ZooKeeper refuses some things by closing the connection without a reply.
void ZooKeeper::on_broken() {
  if (is_open_) {
    const bool is_large = std::ranges::any_of(
        waiting_, [](const Waiting& each) { return each.size >= kLargeRequestBytes; });
    return disconnect(is_large ? "the connection broke during a write, which may be larger than "
                                 "the server's jute.maxbuffer"
                               : "the connection broke");
  }
  // A server also closes the connection if the client has seen a later zxid than the server has,
  // and after a restore that never changes. A new session needs no zxid, because creating it brings
  // its server up to date.
  if (loop_.now() - served_ >= kSessionResumeTimeout) forget_session();
  disconnect(
      "the server refuses a session; it may have no quorum, older data than before or too many "
      "connections, or it may expect TLS");
}

void ZooKeeper::forget_session() {
  session_ = last_change_ = 0;
  session_password_.assign(16, '\0');
}

void ZooKeeper::greet() {
  std::string body;
  put(body, std::int32_t{0});
  put(body, last_change_);
  put(body, kTimeoutMs);
  put(body, session_);
  put_text(body, session_password_);
  put_text(output_, body);
  send();
}

void ZooKeeper::take_greeting(Bytes frame) {
  std::optional<zookeeper::Greeting> greeting = zookeeper::read_greeting(frame);
  if (!greeting) return disconnect(kForeignAnswer);
  if (greeting->timeout_ms <= 0 || greeting->session == 0) {
    forget_session();
    return disconnect(zookeeper::describe(Code::session_expired));
  }
  timeout_ = std::chrono::milliseconds(greeting->timeout_ms);
  session_ = greeting->session;
  session_password_ = std::move(greeting->password);
  is_open_ = true;
  ends_at_ = greeted_ + timeout_;
  if (!place_.user.empty()) log_in();
}

// The server handles this before the requests that follow, so they need not wait for its reply.
void ZooKeeper::log_in() {
  std::string request;
  put(request, kLoginNumber);
  put(request, static_cast<std::int32_t>(Type::login));
  put(request, std::int32_t{0});
  put_text(request, "digest");
  put_text(request, place_.user + ":" + place_.password);
  put_text(output_, request);
  send();
}

void ZooKeeper::tick() {
  const Instant now = loop_.now();
  if (stream_ != nullptr && now - heard_ >= kSilenceTimeout) disconnect("no answer in time");
  if (stream_ == nullptr)
    connect();
  else if (is_open_ && waiting_.empty())
    ask(Type::ping, "", nullptr);
  timer_ = loop_.call_after(kTick, [this] { tick(); });
}

// ---- Requests.

void ZooKeeper::ask(Type type, const std::string& body, OnReply on_reply) {
  if (!is_open_) {
    loop_.call_after(0us, [why = trouble(), on_reply = std::move(on_reply)]() mutable {
      on_reply(fail(Errc::closed, why));
    });
    return;
  }
  last_number_ = last_number_ % INT32_MAX + 1;  // negative numbers have special meanings
  const std::int32_t number = type == Type::ping ? kPingNumber : last_number_;
  std::string request;
  put(request, number);
  put(request, static_cast<std::int32_t>(type));
  put_text(output_, request + body);
  waiting_.push_back({type, number, body.size(), loop_.now(), std::move(on_reply)});
  loop_.call_after(0us, [this] { send(); });
}

void ZooKeeper::send() {
  while (stream_ != nullptr && !output_.empty()) {
    const IoResult result = stream_->write(output_);
    if (result.status == IoResult::Status::would_block) return stream_->watch_writable(true);
    if (result.status != IoResult::Status::ok) return on_broken();
    output_.erase(0, result.count);
  }
  if (stream_ != nullptr) stream_->watch_writable(false);
}

void ZooKeeper::on_readable() {
  std::array<char, 65536> chunk;
  const IoResult got = stream_->read(chunk.data(), chunk.size());
  if (got.status == IoResult::Status::would_block) return;
  if (got.status != IoResult::Status::ok) return on_broken();
  heard_ = loop_.now();
  input_.append(chunk.data(), got.count);
  while (const std::optional<std::size_t> size = zookeeper::read_frame_size(input_)) {
    if (*size > kFrameBytesMax) return disconnect(kForeignAnswer);
    if (input_.size() - 4 < *size) return;
    const std::string frame = input_.substr(4, *size);
    input_.erase(0, *size + 4);
    is_open_ ? take(frame) : take_greeting(frame);
  }
}

// Replies come in the order of the requests.
void ZooKeeper::take(Bytes frame) {
  const std::optional<zookeeper::Header> header = zookeeper::read_header(frame);
  if (!header) return disconnect(kForeignAnswer);
  const bool is_login = header->number == kLoginNumber;
  if (ends_connection(header->code) || (is_login && header->code != Code::ok)) {
    if (header->code == Code::session_expired || header->code == Code::login_required)
      forget_session();
    return disconnect(zookeeper::describe(header->code));
  }
  if (is_login) return;
  if (waiting_.empty() || header->number != waiting_.front().number)
    return disconnect("received a reply that matches no request");
  std::optional<Reply> reply = zookeeper::read_reply(frame, waiting_.front().type);
  if (!reply) return disconnect(kForeignAnswer);
  last_change_ = std::max(last_change_, header->zxid);
  served_ = loop_.now();
  failures_.clear();
  Waiting asked = std::move(waiting_.front());
  waiting_.pop_front();
  ends_at_ = std::max(ends_at_, asked.sent + timeout_);
  if (asked.on_reply) asked.on_reply(*std::move(reply));
}

void ZooKeeper::create(const Node& node, OnReply on_reply) {
  const bool has_user = !place_.user.empty();
  const std::int32_t of_others = has_user ? node.rights_of_others : kAllRights;
  std::string body;
  put_text(body, node.path);
  put_text(body, node.data);
  put(body, std::int32_t{has_user} + std::int32_t{of_others != 0});
  // The server replaces the scheme "auth" with the identity that has logged in.
  if (has_user) put_acl(body, kAllRights, "auth", "");
  if (of_others != 0) put_acl(body, of_others, "world", "anyone");
  put(body, std::int32_t{node.is_ephemeral});
  ask(Type::create, body, std::move(on_reply));
}

// Nodes are tried from the bottom up, because the user may lack the right to create a parent that
// already exists.
void ZooKeeper::create_with_parents(const Node& node, OnReply on_reply) {
  create(node, [this, node, on_reply = std::move(on_reply)](Result<Reply> reply) mutable {
    Node parent{.path = node.path.substr(0, node.path.rfind('/')),
                .rights_of_others = node.rights_of_others};
    if (!has_code(reply, Code::no_node) || parent.path.empty()) return on_reply(std::move(reply));
    if (parent.path.rfind('/') == 0) parent.rights_of_others = kMayRead | kMayCreate;
    create_with_parents(parent,
                        [this, node, on_reply = std::move(on_reply)](Result<Reply> made) mutable {
                          if (!has_code(made, Code::ok) && !has_code(made, Code::node_exists))
                            return on_reply(std::move(made));
                          create(node, std::move(on_reply));
                        });
  });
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

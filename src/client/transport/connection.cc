#include "client/transport/connection.h"

#include <algorithm>
#include <array>
#include <system_error>
#include <utility>

#include "base/check.h"
#include "base/link_error.h"

namespace banyan::client {
namespace {

Error explain_invalid(Bytes input, const Error& error) {
  if (!input.starts_with("HTTP/")) return error;
  return {Errc::corrupt, "the peer speaks HTTP: " + clean_cause(input.substr(0, input.find('\r')))};
}

}  // namespace

Connection::Connection(Loop& loop, const Address& to, ConnectionHandler& handler,
                       const ConnectionSettings& settings)
    : loop_(loop),
      handler_(handler),
      keep_alive_(settings.keep_alive),
      stream_(loop.connect(to, *this, settings.connect)),
      cutter_(settings.replies),
      parser_(settings.replies),
      bound_(settings.bound),
      last_progress_(loop.now()),
      silent_since_(last_progress_) {
  stream_->reset_on_close(true);
}

Connection::~Connection() {
  if (is_destroyed_ != nullptr) *is_destroyed_ = true;
  end_stream();
}

void Connection::send(std::span<const Bytes> words, OnReply on_reply) {
  if (stream_ == nullptr) return;
  unsent_.add_command(words);
  requests_.push_back({1, std::move(on_reply), nullptr, bytes_sent_ + unsent_.size()});
  ++awaited_;
}

void Connection::send_encoded(std::string commands, std::size_t replies, OnReply on_reply) {
  if (stream_ == nullptr) return;
  unsent_.add(std::move(commands));
  if (replies > 0)
    requests_.push_back({replies, std::move(on_reply), nullptr, bytes_sent_ + unsent_.size()});
  awaited_ += replies;
}

void Connection::send_raw(Bytes commands, std::size_t replies, RawRequest& request) {
  CHECK(stream_ != nullptr && replies > 0);
  const std::uint64_t begin = bytes_sent_ + unsent_.size();
  unsent_.add_copy(commands);
  // If there are several commands, the first can run before the last has been sent.
  requests_.push_back(
      {replies, nullptr, &request, replies > 1 ? begin + 1 : begin + commands.size()});
  awaited_ += replies;
}

std::vector<Connection::Unanswered> Connection::take_unanswered() {
  has_abandoned_ |= awaited_ > 0;
  std::vector<Unanswered> found;
  for (const Request& request : requests_)
    if (request.raw != nullptr) found.push_back({request.raw, bytes_sent_ >= request.may_run_from});
  requests_.clear();
  awaited_ = 0;
  return found;
}

// Socket errors are ignored here, because the next read reports them.
void Connection::flush() {
  if (!is_open()) return;
  const std::size_t sent = unsent_.write(*stream_);
  bytes_sent_ += sent;
  if (sent > 0) {
    last_progress_ = loop_.now();
    // A successful write is not a sign of life, because the kernel accepts bytes for a dead peer
    // until its buffer is full.
    if (!std::exchange(has_written_since_read_, true) || was_full_) silent_since_ = last_progress_;
  }
  was_full_ = !unsent_.empty();
  stream_->watch_writable(!unsent_.empty());
}

void Connection::on_connected() {
  is_connected_ = true;
  silent_since_ = last_progress_ = loop_.now();
  stream_->set_no_delay(true);
  if (keep_alive_.count() > 0) stream_->set_keep_alive(keep_alive_);
  flush();
  handler_.on_connected();
}

void Connection::on_connect_failed(const Error& cause) {
  const std::unique_ptr<Stream> ended = std::move(stream_);  // it may own `cause`
  handler_.on_failed(cause);
}

void Connection::on_readable() {
  handler_.around_read([this] { read_replies(); });
}

void Connection::read_replies() {
  for (std::size_t i = 0; i < std::min(requests_.size(), 2UL); ++i)
    fetch_lines(requests_[i].raw, 3);
  std::array<char, 64 * 1024> room;
  const IoResult got = stream_->read(room.data(), room.size());
  if (got.status == IoResult::Status::would_block) return;
  if (got.status == IoResult::Status::closed)
    return close({Errc::closed, "Server closed the connection"});
  if (got.status != IoResult::Status::ok)
    return close({Errc::io, std::system_category().message(got.error)});
  silent_since_ = last_progress_ = loop_.now();
  has_written_since_read_ = false;
  has_received_ = true;
  // Callbacks receive views and may destroy the connection, so the bytes live in a local variable.
  std::string held;
  if (held_.empty()) return take(Bytes(room.data(), got.count), held);
  held.swap(held_);
  held.append(room.data(), got.count);
  take(held, held);
}

// `held` either owns the bytes of `input`, or is empty.
void Connection::take(Bytes input, std::string& held) {
  std::size_t first = 0;                        // the end of what has been delivered
  std::size_t next = std::exchange(whole_, 0);  // the end of the last complete reply
  while (next < input.size()) {
    if (is_skipping_) {
      if (!skip(input, next)) return;
      first = next;
      if (is_skipping_) break;
      continue;
    }
    const Result<std::size_t> size = cutter_.find_end(input.substr(next));
    if (!size) return close(explain_invalid(input.substr(next), size.error()));
    if (*size == 0) {
      is_skipping_ = input.size() - next > bound_.bytes && input[next] != '>' &&
                     !requests_.empty() && requests_.front().raw != nullptr;
      if (!is_skipping_) break;
      set_aside_ += input.substr(first, next - first);
      continue;
    }
    const Bytes reply = input.substr(next, *size);
    const bool is_push = reply[0] == '>' || requests_.empty();
    if (!is_push && requests_.front().raw != nullptr) {
      DCHECK(requests_.front().replies > 0 && awaited_ >= requests_.front().replies);
      next += *size;
      --awaited_;
      if (--requests_.front().replies > 0) continue;
      if (!deliver_raw(input.substr(first, next - first))) return;
    } else {
      set_aside_ += input.substr(first, next - first);
      next += *size;
      if (!deliver(reply)) return;
    }
    first = next;
  }
  if (first == input.size()) return;
  whole_ = next - first;
  if (held.empty()) {
    held_ = input.substr(first);
  } else {
    held.erase(0, first);
    held_ = std::move(held);
  }
}

// Discards a reply that exceeds the bound. Returns false in the same cases as deliver_raw().
bool Connection::skip(Bytes input, std::size_t& next) {
  const Result<resp::ReplyCutter::Skipped> skipped = cutter_.skip(input.substr(next));
  if (!skipped) {
    close(skipped.error());
    return false;
  }
  next += skipped->size;
  if (!skipped->is_end) return true;
  is_skipping_ = false;
  set_aside_ += bound_.error;
  --awaited_;
  return --requests_.front().replies > 0 || deliver_raw({});
}

bool Connection::deliver_raw(Bytes replies) {
  RawRequest& request = *requests_.front().raw;
  requests_.pop_front();
  if (!requests_.empty() && requests_[0].raw != nullptr) prefetch_line(requests_[0].raw->used_next);
  if (requests_.size() > 1) fetch_lines(requests_[1].raw, 3);
  std::string joined;
  if (!set_aside_.empty()) {
    joined.swap(set_aside_);
    replies = joined += replies;
  }
  bool is_destroyed = false;
  is_destroyed_ = &is_destroyed;
  request.on_replies(replies);
  if (is_destroyed) return false;
  is_destroyed_ = nullptr;
  return stream_ != nullptr;
}

bool Connection::deliver(Bytes reply) {
  std::vector<resp::Value> values;
  if (const Result<> parsed = parser_.feed(reply, values); !parsed) {
    close(parsed.error());
    return false;
  }
  CHECK(values.size() == 1);
  bool is_destroyed = false;
  is_destroyed_ = &is_destroyed;
  if (values[0].kind == resp::Value::Kind::push || requests_.empty()) {
    handler_.on_push(values[0]);
  } else {
    --awaited_;
    Request request = std::move(requests_.front());
    requests_.pop_front();
    request.on_reply(std::move(values[0]));
    if (!is_destroyed && --request.replies > 0) requests_.push_front(std::move(request));
  }
  if (is_destroyed) return false;
  is_destroyed_ = nullptr;
  return stream_ != nullptr;
}

// The reset is the default from the start, because a process that is killed cannot choose.
void Connection::end_stream() {
  if (stream_ != nullptr && awaited_ == 0 && !has_abandoned_) stream_->reset_on_close(false);
  stream_.reset();
}

void Connection::close(const Error& cause) {
  end_stream();
  handler_.on_closed(cause);
}

}  // namespace banyan::client

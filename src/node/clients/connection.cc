#include "node/clients/connection.h"

#include <array>

#include "commands/fieldsets.h"
#include "node/clients/worker_base.h"

namespace banyan::node {

namespace {
constexpr std::size_t kReadAtOnceMax = 1024 * 1024;
// While a client's write waits for memory, we stop reading its socket once we hold this much input.
constexpr std::size_t kHeldInputMax = 64 * 1024;
// There may be thousands of unauthenticated clients, each with half a command.
constexpr std::size_t kUnauthenticatedReadMax = 16 * 1024;
constexpr std::size_t kLargeReplyBytes = 256 * 1024;

bool is_being_served(WorkerBase& worker, const ClientSession& session) {
  const auto running = worker.dispatcher().running();
  return running && &running->session == &session;
}

}  // namespace

Connection::Connection(WorkerBase& worker, std::unique_ptr<Stream> stream, std::uint64_t id)
    : worker_(worker),
      stream_(std::move(stream)),
      peer_(stream_->peer()),
      local_(stream_->local()) {
  session_.connection = this;
  session_.id = id;
  session_.peer = peer_.to_string();
  session_.uses_ipv6 = session_.peer.starts_with('[');
  session_.uses_tls = stream_->is_encrypted();
  session_.created = session_.last_used = worker.loop().now();
  session_.user = worker.shared().users.default_user();
  session_.authenticated = session_.has_logged_in = !worker.shared().users.needs_password();
  session_.unauthenticated_since = session_.created;
}

void Connection::on_readable() {
  const WorkerBase::Inside inside(worker_);
  // While the worker waited at the gate, answer_busy() may have made this client yield.
  if (closing_ || yielding_) return;
  if (dispatch::Dispatcher* const busy = worker_.busy_dispatcher()) [[unlikely]]
    return answer_busy(*busy);
  if (blocked_ || !pending_.empty()) return receive_more();
  const std::span<char> room = worker_.read_buffer();
  const std::size_t count = read(room);
  if (count != 0) run(Bytes(room.data(), count), false);
  if (count == room.size()) [[unlikely]]
    receive_rest();
}

// In the middle of another callback, which may be this client's, and has the worker's buffer.
void Connection::answer_busy(dispatch::Dispatcher& dispatcher) {
  if (is_being_served(worker_, session_) || blocked_) return;
  if (parser_.gathers_apart()) {
    const std::span<char> room = parser_.room();
    parser_.add(read(room.first(std::min(room.size(), kReadAtOnceMax))));
  } else {
    gather();
  }
  if (closing_ || parser_.gathers_apart() || pending_.empty()) return;
  // The script may have ended since the worker looked, and this client may know that already.
  if (worker_.shared().long_scripts == 0) return yield();
  if (run_with(dispatcher, pending_.bytes(), true).paused) {
    blocked_ = paused_ = false;
    yield();  // until the worker is free again
  }
  if (!closing_ && !flush_queued_) flush();
}

// Of a large value, takes what is there already: each turn of the loop would bring little more.
void Connection::receive_rest() {
  for (std::size_t seen = 0; !is_closing() && parser_.gathers_apart() && seen < kReadAtOnceMax;) {
    if (std::exchange(seen, parser_.apart_bytes()) >= parser_.apart_bytes()) return;
    receive_more();
  }
}

// Returns how many bytes were read. If none, the connection may have ended.
std::size_t Connection::read(std::span<char> room) {
  const IoResult got = stream_->read(room.data(), room.size());
  if (got.status == IoResult::Status::would_block) return 0;
  if (got.status != IoResult::Status::ok) {
    close();
    return 0;
  }
  worker_.census().note_activity(*this, census_record_);
  worker_.count_input(got.count);
  session_.bytes_in += got.count;
  session_.last_used = worker_.loop().now();
  return got.count;
}

// Called if a command is incomplete, or the client is blocked.
void Connection::receive_more() {
  // Reading would also find the end of the input, and close a client whose commands have not run.
  if (awaits_disk_) {
    is_muted_ = true;
    return stream_->watch_readable(false);
  }
  if (parser_.gathers_apart()) {
    const std::span<char> room = parser_.room();
    parser_.add(read(room.first(std::min(room.size(), kReadAtOnceMax))));
  } else {
    gather();
  }
  if (closing_) return;
  if (is_input_over_limit()) return close();
  if (is_evicted()) return;
  // Other blocked clients are still read, because that shows when they leave.
  const dispatch::Policy& policy = worker_.shared().policy;
  const bool is_throttled = paused_ && (policy.awaits_memory || policy.lag_lease.is_limited() ||
                                        policy.import_credit.is_limited());
  if ((is_throttled && pending_.size() > kHeldInputMax) ||
      (blocked_ && session_.imports_slots && pending_.size() > kReadAtOnceMax))
    stream_->watch_readable(false);
  if (!blocked_ && !yielding_ && !parser_.gathers_apart()) run(pending_.bytes(), true);
}

// Applies maxmemory-clients, and returns whether that has closed this client.
bool Connection::is_evicted() {
  if (worker_.limits().clients_bytes == 0) return false;
  count_memory();
  worker_.client_total().check(worker_);
  return is_closing();
}

// Appends to the pending input.
void Connection::gather() {
  // The writes to slots that move here pile up while this node compares its copy with the source's.
  if (session_.imports_slots) pending_.charge_to(worker_.shared().keyspace.snapshots().memory());
  std::size_t room =
      session_.authenticated ? worker_.read_buffer().size() : kUnauthenticatedReadMax;
  if (parser_.wanted() > pending_.size() + room && session_.authenticated)
    room = std::min(parser_.wanted() - pending_.size(), kReadAtOnceMax);
  pending_.gather(room, session_.authenticated, [this](std::span<char> to) { return read(to); });
}

// Counts input that has not run yet, including commands queued in a transaction.
bool Connection::is_input_over_limit() {
  const dispatch::ClientState* state = dispatch::find_state(session_);
  const std::size_t queued = state == nullptr ? 0 : state->transaction.memory_bytes;
  if (pending_.size() + parser_.apart_bytes() + queued <= worker_.limits().query_buffer_bytes)
    return false;
  worker_.count_input_limit_disconnection();
  worker_.logger().warning(
      "Disconnecting a client whose unprocessed input exceeds client-query-buffer-limit: {}",
      describe_client(*this, worker_.loop().now()));
  return true;
}

// Whether the sender has given up its commands, which may have waited here while this server was
// frozen or busy. A reset alone does not show that, because a kernel also sends one if its client
// closes without reading the replies, and that client's writes must run. The reset is deliberate if
// we have sent nothing, or if the sender reads all replies, as tools and migrating servers do.
bool Connection::is_abandoned() {
  const bool has_no_replies = session_.bytes_out == 0 && !session_.uses_tls;
  const bool reads_replies =
      session_.is_tool || session_.imports_slots || session_.last_command.starts_with("restore");
  return (has_no_replies || reads_replies) && stream_->was_reset();
}

void Connection::run(Bytes input, bool in_pending) {
  CHECK(!blocked_ && !yielding_ && !closing_);
  if (is_abandoned()) [[unlikely]]
    return close();
  running_bytes_ = in_pending ? 0 : input.size();
  const dispatch::Dispatcher::Outcome outcome = run_with(worker_.dispatcher(), input, in_pending);
  running_bytes_ = 0;
  if (!replica_words_.empty()) {
    withheld_.release_all();  // what was said to REPLCONF tells of no data
    flush();
    if (!closing_) worker_.on_replica(*this);
    return;
  }
  if (outcome.needs_main) worker_.run_on_main(session_.id);
  if (session_.attack_suspected) log_security_attack();
  if (session_.close_asap || (session_.state != nullptr && is_input_over_limit())) return close();
  // Not only when the socket is full: as in Redis, the limit is one for replies, too.
  if (output_.size() > resp::Output::kAskedFrom && close_if_over_limit()) return close();
  // Many clients may each get a large reply before the turn ends.
  if (output_.size() > kLargeReplyBytes && is_evicted()) return;
  flush_later();
  if (outcome.served_enough && !pending_.empty()) yield();
}

bool Connection::run_next(dispatch::Dispatcher& main) {
  (void)run_with(main, pending_.bytes(), true);
  flush_later();
  return !std::exchange(blocked_, true);
}

dispatch::Dispatcher::Outcome Connection::run_with(dispatch::Dispatcher& dispatcher, Bytes input,
                                                   bool in_pending) {
  if (session_.is_tool) [[unlikely]]
    dispatcher.tool_traffic().begin();
  auto outcome = dispatcher.run(session_, parser_, worker_.limits().requests, input, output_);
  if (session_.is_tool) [[unlikely]]
    dispatcher.tool_traffic().end();
  CHECK(outcome.consumed <= input.size());
  blocked_ = outcome.blocked;
  paused_ = outcome.paused;
  awaits_disk_ = outcome.awaits_disk;
  if (!outcome.protocol_error.empty()) {
    protocol_error(outcome.protocol_error, input.substr(outcome.consumed));
    return outcome;
  }
  Bytes rest = input.substr(outcome.consumed);
  if (parser_.gathers_apart()) {
    pending_.assign(rest.substr(0, parser_.kept()));
  } else if (in_pending) {
    pending_.drop(outcome.consumed);
  } else if (!rest.empty()) {
    pending_.assign(rest);
  }
  return outcome;
}

void Connection::yield() {
  if (std::exchange(yielding_, true)) return;
  stream_->watch_readable(false);
  worker_.go_on_later(session_.id);
}

void Connection::go_on() {
  CHECK(yielding_ && !blocked_);
  if (closing_) return;
  yielding_ = false;
  run(pending_.bytes(), true);
  if (!yielding_ && !closing_) stream_->watch_readable(true);
}

void Connection::protocol_error(const std::string& text, Bytes input) {
  if (session_.close_after_reply) return;  // it has had its last reply
  if (resp::looks_like_other_protocol(input)) {
    log_security_attack();
    return close();
  }
  if (resp::looks_like_tls(input))
    worker_.logger().warning(
        "Client {} began a TLS handshake on port {}, which does not use TLS. Connect it to the "
        "tls-port instead.",
        peer_.to_string(), local_.port);
  constexpr Bytes kPrefix = "Protocol error: ";
  worker_.logger().verbose("A client violated the protocol ({}): {}",
                           Bytes(text).substr(text.starts_with(kPrefix) ? kPrefix.size() : 0),
                           describe_client(*this, worker_.loop().now()));
  resp::ReplyWriter(output_, session_.protocol).error("ERR " + text);
  session_.close_after_reply = true;
}

void Connection::flush() {
  send_output();
  if (worker_.limits().clients_bytes != 0) [[unlikely]]
    count_memory();
}

void Connection::send_output() {
  const bool is_busy = worker_.busy_dispatcher() != nullptr;
  // The reply of a command that has not ended may still be taken back.
  if (is_busy && is_being_served(worker_, session_)) [[unlikely]]
    return;
  // By the time the client reads its last reply, it must not count as a subscriber any more.
  if (session_.close_after_reply && !closing_ && !is_busy)
    worker_.dispatcher().withdraw(session_, worker_.dispatcher());
  if (output_.is_cut()) [[unlikely]] {
    (void)close_if_over_limit();
    return close();
  }
  while (const std::size_t bytes = writing_ ? 0 : withheld_.sendable(output_.size())) {
    const IoResult sent = output_.is_one_piece()
                              ? stream_->write(output_.last_piece().substr(0, bytes))
                              : write_pieces(bytes);
    if (sent.status == IoResult::Status::would_block) {
      writing_ = true;
      stream_->watch_writable(true);
      break;
    }
    if (sent.status != IoResult::Status::ok) return close();
    CHECK(sent.count > 0);  // or this would never end
    withheld_.count_sent(sent.count);
    worker_.count_output(sent.count);
    session_.bytes_out += sent.count;
    session_.last_used = worker_.loop().now();
    output_.consume(sent.count);
  }
  if (output_.empty()) {
    soft_limit_since_ = {};
    if (session_.close_after_reply) close();
  } else if (close_if_over_limit()) {
    close();
  } else if (session_.close_after_reply) {
    stream_->watch_readable(false);  // the connection closes: ignore further input
  }
}

IoResult Connection::write_pieces(std::size_t bytes) {
  std::array<Bytes, 64> pieces;
  std::size_t count = output_.pieces(pieces);
  for (std::size_t i = 0; i < count; ++i) {
    pieces[i] = pieces[i].substr(0, bytes);
    bytes -= pieces[i].size();
    if (bytes == 0) count = i + 1;
  }
  return stream_->write_pieces(std::span(pieces).first(count));
}

void Connection::withhold_output() {
  withheld_.withhold(output_.size(), std::exchange(session_.shows_data, false) || is_subscribed());
}

// Output written since then is judged at the end of the turn.
void Connection::release_output(std::uint64_t end) {
  if (closing_ || !withheld_.is_any()) return;
  withheld_.release(end);
  flush_queued_ ? flush() : flush_judged();
}

void Connection::drop_output() {
  if (closing_ || !withheld_.is_any()) return;
  // A part of an earlier reply may have left, or the client may read only messages.
  if (withheld_.has_released_unsent() || is_subscribed()) return close();
  output_.release();
  withheld_.release_all();
  resp::ReplyWriter(output_, session_.protocol)
      .error(
          "UNCERTAIN No majority of the voters has confirmed this command in time. A write may be "
          "lost, and a read may be outdated.");
  session_.close_after_reply = true;
  flush();
}

void Connection::flush_judged() {
  withheld_.pass_later_output();
  flush();
}

bool Connection::close_if_over_limit() {
  if (is_closing()) return true;
  if (!is_over_limit()) return false;
  worker_.logger().warning(
      "Disconnecting a client whose unsent replies exceed client-output-buffer-limit: {}",
      describe_client(*this, worker_.loop().now()));
  worker_.count_output_limit_disconnection();
  return session_.close_asap = true;
}

bool Connection::is_over_limit() {
  const std::size_t bytes = output_.size();
  const config::OutputLimit& limit = output_limit();
  const Instant now = worker_.loop().now();
  if (limit.soft_bytes <= 0 || bytes <= static_cast<std::size_t>(limit.soft_bytes)) {
    soft_limit_since_ = {};
  } else if (soft_limit_since_ == Instant{}) {
    soft_limit_since_ = now;
  } else if (now - soft_limit_since_ > limit.soft_duration) {
    return true;
  }
  // An unauthenticated client that does not read its replies must not fill our memory
  // (CVE-2025-21605).
  if (!session_.authenticated && bytes > dispatch::Dispatcher::kUnauthenticatedOutputAtOnce)
    return true;
  return output_.is_cut() || !may_hold(bytes);
}

bool Connection::may_hold(std::size_t output_bytes) const {
  const std::int64_t hard_bytes = output_limit().hard_bytes;
  return hard_bytes <= 0 || output_bytes <= static_cast<std::size_t>(hard_bytes);
}

const config::OutputLimit& Connection::output_limit() const {
  return is_subscribed() ? worker_.limits().pubsub_output : worker_.limits().normal_output;
}

std::size_t Connection::memory_bytes() const {
  const dispatch::ClientState* state = dispatch::find_state(session_);
  const bool waits = state != nullptr && state->waiter != nullptr;  // with a copy of its command
  return sizeof(Connection) + input_capacity() + output_.memory_bytes() + session_.name.capacity() +
         session_.library_name.capacity() + session_.library_version.capacity() +
         (state == nullptr ? 0 : state->memory_bytes()) +
         (session_.fieldsets == nullptr ? 0 : session_.fieldsets->memory_bytes()) +
         (waits ? state->waiter->words.memory_bytes() : 0);
}

// What a client holds that is being closed is as good as free.
void Connection::count_memory() {
  const std::size_t bytes = is_closing() ? 0 : memory_bytes();
  if (bytes != counted_bytes_) worker_.client_total().add(bytes - counted_bytes_);
  counted_bytes_ = bytes;
}

bool Connection::is_subscribed() const {
  const dispatch::ClientState* state = dispatch::find_state(session_);
  return state != nullptr && state->subscriptions.any();
}

void Connection::on_writable() {
  const WorkerBase::Inside inside(worker_);
  if (closing_) return;
  writing_ = false;
  stream_->watch_writable(false);
  if (!flush_queued_) flush();  // or else at the end of the turn, which asks what may leave
}

void Connection::release() { retry(); }

void Connection::retry() {
  blocked_ = paused_ = answered_ = awaits_disk_ = false;
  session_.last_used = worker_.loop().now();  // it could do nothing while it was blocked
  session_.unblock = nullptr;
  if (closing_) return;
  if ((std::exchange(is_muted_, false) || pending_.size() > kHeldInputMax) && !yielding_)
    stream_->watch_readable(true);
  if (pending_.empty()) return flush_later();
  run(pending_.bytes(), true);
}

void Connection::close() {
  if (closing_) return;
  closing_ = true;
  worker_.census().note_activity(*this, census_record_);
  if (counted_bytes_ != 0) count_memory();
  // This needs locks that a long script may hold. The worker then does it at the end of its turn.
  if (worker_.busy_dispatcher() == nullptr) worker_.dispatcher().forget(session_);
  if (stream_ != nullptr) {
    stream_->watch_readable(false);
    stream_->watch_writable(false);
  }
  worker_.close_later(session_.id);
}

replication::ReplicaFeed& Connection::feed_core() {
  if (feed_core_ == nullptr) feed_core_ = std::make_unique<replication::ReplicaFeed>(peer_.host);
  return *feed_core_;
}

Connection::Handover Connection::take() {
  CHECK(!closing_);
  (void)feed_core();
  stream_->detach();
  closing_ = true;
  if (counted_bytes_ != 0) count_memory();
  worker_.dispatcher().forget(session_);
  worker_.close_later(session_.id);
  return {std::move(session_), std::move(stream_), std::move(feed_core_),
          std::string(pending_.bytes()), std::move(replica_words_)};
}

void Connection::flush_later() {
  worker_.census().note_activity(*this, census_record_);
  if (std::exchange(flush_queued_, true)) return;
  worker_.flush_later(*this);
}

void Connection::log_security_attack() {
  worker_.logger().warning(
      "Closed the connection from {} because it sent an HTTP request to the data port. Point "
      "health checks at metrics-port; any other sender may be attempting a cross-protocol attack.",
      peer_.to_string());
}

}  // namespace banyan::node

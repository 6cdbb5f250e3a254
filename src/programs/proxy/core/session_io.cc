// The bytes of a session: input, requests on their way, replies in their order.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "client/command_facts.h"
#include "programs/proxy/core/session_table.h"
#include "programs/proxy/core/transaction.h"
#include "programs/proxy/core/worker.h"

namespace banyan::proxy {
namespace {

constexpr std::size_t kRequestsPerTurn = 64, kBytesPerTurn = 64 * 1024;
constexpr std::size_t kPendingMax = 1024, kPendingBytesMax = 1024 * 1024;
constexpr std::size_t kUnsentMax = 256 * 1024;  // then no more requests are taken
constexpr std::size_t kHeldMax = 64 * 1024;     // of input that waits for servers
// What a client that does not read may make us hold: of replies beyond one, and of requests.
constexpr std::size_t kUntakenMax = 256UL * 1024 * 1024;
constexpr Duration kForever = std::chrono::hours(24 * 365);

// It has keys, and concerns nothing else.
inline bool is_simple(const client::CommandFacts* facts) {
  return facts != nullptr && facts->first_key != 0 && !facts->blocks &&
         !facts->changes_connection && facts->count_at == 0 &&
         facts->first_key != client::CommandFacts::kContainer;
}

bool changes_access(std::span<const Bytes> words) {
  return words.size() > 1 && equals_ignoring_case(words[0], "client") &&
         (equals_ignoring_case(words[1], "tracking") ||
          equals_ignoring_case(words[1], "durability"));
}

}  // namespace

void PendingReply::on_reply(Bytes reply) {
  if (session == nullptr) return owner.give_back(*this);
  session->settle(*this, reply);
}

void PendingReply::on_failure(const client::Failure& failure) {
  if (session == nullptr) return owner.give_back(*this);
  session->settle(
      *this, "-" + Error(Errc::err, std::string(failure.error.describe())).reply_line() + "\r\n");
}

Session::Session(Worker& worker, Backends& pool, std::unique_ptr<Stream> stream, std::uint64_t id)
    : worker_(worker),
      pool_(pool),
      stream_(std::move(stream)),
      access_(pool.first_access()),
      is_logged_in_(!needs_login()) {
  backend_ = &pool_.find(access_);
  ++backend_->sessions;
  ++pool_.counters.usage.clients;
  facts_.id = id;
  facts_.since = facts_.last_request = worker_.loop().now();
  if (worker_.timing() != nullptr) facts_.timed_address = address();
  if (worker_.is_guarded()) {
    guard_ = worker_.make_guard();
    guard_->set_address(stream_->peer().host, facts_.since);
    if (const SharedUsers& users = worker_.users()) guard_->set_user(users->default_user());
    guard_->set_user_name(user(), facts_.since);
  }
  is_watched_ = guard_ != nullptr || worker_.timing() != nullptr;
  update_way();
  stream_->attach(worker_.loop(), *this);
}

Session::~Session() {
  close();
  if (access_.is_tracking()) backend_->router.set_tracker(nullptr);
  --backend_->sessions;
}

void Session::close() {
  if (stream_ == nullptr) return;
  worker_.common().meters->on_client_gone();
  forget_channels();
  if (!begins_watch_) forget_watch();  // or else WATCH does so at its end
  if (worker_.timing() != nullptr)
    for (const PendingReply* reply = first_; reply != nullptr; reply = reply->next)
      if (reply->watched != nullptr && reply->watched->timed.turn != nullptr)
        worker_.timing()->on_abandoned(reply->watched->timed, facts_);
  stream_.reset();
  while (PendingReply* const reply = first_) {
    first_ = reply->next;
    reply->next = nullptr;
    reply->session = nullptr;
    if (reply->ticket.request != nullptr) {  // it waits at a server
      backend_->router.cancel(reply->ticket);
      worker_.pending().give_back(*reply);
    } else if (reply->is_settled) {
      worker_.pending().give_back(*reply);
    }
  }
  worker_.retire(*this);
}

// ---- Input.

// A client may write a whole pipeline before it reads: then it would wait for us, and we for it.
bool Session::may_read() const {
  return !has_input_ended_ &&
         (!is_stopped_ || held_.size() < kHeldMax || (is_output_full_ && is_logged_in_));
}

void Session::on_readable() {
  if (!may_read()) return listen(false);
  const std::span<char> room = worker_.read_buffer();
  const IoResult got = stream_->read(room.data(), room.size());
  if (got.status == IoResult::Status::would_block) return;
  if (got.status != IoResult::Status::ok) return end_input(got.status != IoResult::Status::closed);
  if (ends_) return;
  facts_.last_request = worker_.loop().now();
  Bytes input(room.data(), got.count);
  if (held_.empty()) {
    take(input);
    if (!input.empty() && is_open()) held_.append(input);
    return;
  }
  held_.append(input, !is_stopped_);
  if (!is_stopped_) return go_on();
  if (!is_output_full_ || held_.size() - held_.front().size() <= kUntakenMax) return;
  worker_.common().env.write_log_line(
      fmt::format("banyan-proxy: client {} is disconnected: it has sent more than {} MiB of "
                  "requests without reading its replies\n",
                  address(), kUntakenMax >> 20));
  ++pool_.counters.client_errors;
  close();
}

// What the client has sent still runs, and is answered if it can hear that. But it waits for no
// key: it may have gone, and what it took from a queue would be lost.
void Session::end_input(bool is_broken) {
  if (!std::exchange(has_input_ended_, true))
    ++(is_broken ? pool_.counters.client_errors : pool_.counters.client_eof);
  const bool is_owed_nothing = is_broken || (pending_ == 0 && output_.empty());
  if (is_blocked() || (held_.empty() && is_owed_nothing)) return close();
  listen(false);
  worker_.schedule(*this);
}

void Session::go_on() {
  if (!is_open()) return;
  Bytes input = held_.front();
  take(input);
  held_.remove(held_.front().size() - input.size());
  if (!is_open()) return;
  if (!is_stopped_ && !ends_) {
    if (held_.extend_front())
      stop(true);
    else if (has_input_ended_)
      end_later();
  }
  if (!is_listening_ && may_read()) listen(true);
}

void Session::listen(bool on) {
  is_listening_ = on;
  stream_->watch_readable(on);
}

bool Session::may_take() const {
  if (pending_ == 0) return unsent() < kUnsentMax;
  // Of a client, no request may overtake one that is on its way to another server.
  return !is_alone_ && !backend_->is_replaced && backend_->router.detours() == detours_ &&
         pending_ < kPendingMax && pending_bytes_ < kPendingBytesMax && unsent() < kUnsentMax;
}

void Session::take(Bytes& input) {
  is_stopped_ = false;
  std::vector<Bytes>& words = worker_.words();
  const std::size_t size = input.size();
  for (std::size_t count = 0; !input.empty() && is_open() && !ends_; ++count) {
    if (!may_take()) return stop(false);
    if (backend_->is_replaced) [[unlikely]] {
      follow_pool();
      if (backend_->is_replaced && may_move()) return stop(false);  // it leaves this process
    }
    if (count == kRequestsPerTurn || size - input.size() >= kBytesPerTurn) return stop(true);
    words.clear();
    const resp::RequestParser::Outcome outcome =
        parser_.parse(input, {.authenticated = is_logged_in_}, words);
    if (outcome == resp::RequestParser::Outcome::need_more) return;
    if (outcome == resp::RequestParser::Outcome::protocol_error) return refuse(parser_.error());
    const std::size_t consumed = parser_.consumed();
    if (!words.empty()) {
      const Bytes raw = input[0] == '*' ? input.substr(0, consumed) : Bytes();
      if (!run({.words = words, .raw = raw, .facts = client::find_command(words)}))
        return stop(false);
    }
    input.remove_prefix(consumed);
  }
}

// The input goes on when a reply or the client's reading allows it, or in the next turn.
void Session::stop(bool comes_again) {
  is_stopped_ = true;
  if (comes_again) worker_.schedule(*this);
}

void Session::refuse(const std::string& protocol_error) {
  reply_error("ERR " + protocol_error);
  ends_ = true;
}

// ---- Output.

PendingReply& Session::enqueue(std::size_t request_bytes) {
  PendingReply& reply = worker_.pending().take();
  reply.session = this;
  reply.request_bytes = request_bytes;
  (first_ == nullptr ? first_ : last_->next) = &reply;
  last_ = &reply;
  ++pending_;
  pending_bytes_ += request_bytes;
  return reply;
}

PendingReply& Session::begin(std::size_t request_bytes) {
  if (pending_ == 0) detours_ = backend_->router.detours();
  PendingReply& reply = enqueue(request_bytes);
  reply.is_silent = replies_ != ReplyMode::on;
  if (replies_ == ReplyMode::skip) replies_ = ReplyMode::on;
  ++pool_.counters.usage.requests;
  return reply;
}

PendingReply& Session::begin_call(const Request& request, std::size_t request_bytes) {
  PendingReply& reply = begin(request_bytes);
  if (worker_.hot_keys().is_due()) [[unlikely]] {
    worker_.hot_keys().sample(request.words, worker_.loop().now());
    if (backend_->hot != nullptr) backend_->hot->want(request.words);
  }
  if (is_watched_) [[unlikely]]
    watch(reply, request);
  return reply;
}

void Session::settle(PendingReply& reply, Bytes bytes) {
  prefetch_line(reply.next);  // it is looked at below
  if (reply.is_write) [[unlikely]]
    end_write();
  pool_.counters.usage.errors += bytes.starts_with('-') ? 1 : 0;
  if (is_watched_ && !look_at(reply, bytes)) [[unlikely]]
    bytes = pool_.too_large();
  if (&reply != first_) {
    reply.bytes = bytes;
    reply.is_settled = true;
    settled_bytes_ += bytes.size();
    return note_unsent();
  }
  if (!reply.is_silent) append(bytes);
  release_first();
  while (first_ != nullptr && first_->is_settled) {
    settled_bytes_ -= first_->bytes.size();
    if (!first_->is_silent) append(first_->bytes);
    release_first();
  }
  if (is_stopped_ && may_take()) worker_.schedule(*this);
  if (ends_) worker_.expect_to_send(*this);  // also after a silent reply
}

void Session::release_first() {
  PendingReply& reply = *first_;
  first_ = reply.next;
  --pending_;
  pending_bytes_ -= reply.request_bytes;
  if (pending_ == 0) is_alone_ = false;
  worker_.pending().give_back(reply);
}

void Session::note_unsent() {
  if (is_overdue_ || unsent() <= kUntakenMax) return;
  is_overdue_ = true;
  worker_.expect_to_send(*this);
}

void Session::append(Bytes reply) {
  worker_.expect_to_send(*this);
  note_unsent();
  if (is_overdue_) return;
  if (output_.capacity() < 16) output_ = worker_.take_buffer();
  output_ += reply;
}

void Session::end_later() {
  ends_ = true;
  worker_.expect_to_send(*this);
}

void Session::send() {
  if (!is_open()) return;
  if (is_overdue_) return close();
  while (sent_ < output_.size()) {
    const IoResult done = stream_->write(Bytes(output_).substr(sent_));
    if (done.status == IoResult::Status::would_block) {
      if (sent_ > output_.size() / 2) {
        output_.erase(0, sent_);
        sent_ = 0;
      }
      is_output_full_ = true;
      if (!is_listening_ && may_read()) listen(true);
      return stream_->watch_writable(true);
    }
    if (done.status != IoResult::Status::ok) {
      end_input(true);
      if (!is_open()) return;
      break;
    }
    sent_ += done.count;
  }
  sent_ = 0;
  is_output_full_ = false;
  if (output_.capacity() > 15) worker_.give_back_buffer(std::exchange(output_, {}));
  stream_->watch_writable(false);
  if (ends_ && first_ == nullptr) return close();
  if (is_stopped_ && may_take()) worker_.schedule(*this);
}

// ---- Requests.

bool Session::run(const Request& request) {
  if (is_plain_ && is_simple(request.facts)) [[likely]] {
    forward(request);
    return true;
  }
  if (guard_ != nullptr && !admit(request)) return true;
  const bool is_forwarded = guard_ != nullptr && is_simple(request.facts) && is_way_free();
  if (is_forwarded) forward(request);
  const bool has_run = is_forwarded || run_other(request);
  is_admitted_ = guard_ != nullptr && !has_run;  // it comes again
  if (caching_ != client::Caching::as_usual && has_run && transaction_ == nullptr &&
      !equals_ignoring_case(request.words[0], "client")) [[unlikely]] {
    caching_ = client::Caching::as_usual;
    update_way();
  }
  return has_run;
}

bool Session::run_other(const Request& request) {
  const Bytes name = request.words[0];
  const OwnEntry* const own = find_own(name);
  if (const std::string obstacle = find_obstacle(request, own); !obstacle.empty()) {
    reply_error(obstacle);
    return true;
  }
  if (transaction_ != nullptr && (own == nullptr || !own->ends_transaction)) {
    queue(request);
    return true;
  }
  if (own != nullptr) {
    const bool is_alone =
        own->is_alone || (is_watching() && own->ends_transaction) || changes_access(request.words);
    if (is_alone && pending_ > 0) return false;
    const std::size_t count = request.words.size();
    if (count < own->least || count > own->most)
      reply_arity(name);
    else
      run_if_permitted(own->run, request);
    return true;
  }
  if (request.facts == nullptr || !client::will_block(*request.facts, request.words)) {
    forward(request);
    return true;
  }
  if (pending_ > 0) return false;
  if (has_input_ended_)
    end_later();
  else
    forward_alone(request);
  return true;
}

Duration Session::request_timeout() const {
  const Duration timeout = pool_.pool().timeout;
  return timeout > 0us ? timeout : kForever;
}

client::CallOptions Session::options(const Request& request) const {
  const std::vector<std::string>& readers = pool_.pool().readers;
  const bool is_reader = readers.empty() || std::ranges::count(readers, user()) > 0;
  return {.timeout = request_timeout(),
          .from = is_reader ? pool_.pool().reads : client::ReadFrom::primary,
          .as_of = !pool_.pool().reads_own_writes ? Instant()
                   : writes_ > 0                  ? Instant::max()
                                                  : written_at_,
          .caching = caching_,
          .sender = facts_.id,
          .encoded = request.raw};
}

void Session::follow_write(PendingReply& reply, const client::CommandFacts* facts) {
  // Also while its own backend keeps no hot values: it may come back to one that does.
  const bool follows = pool_.pool().reads_own_writes || pool_.pool().hot.keys > 0;
  if (follows && (facts == nullptr || !facts->is_readonly)) [[unlikely]] {
    reply.is_write = true;
    ++writes_;
  }
}

void Session::end_write() {
  --writes_;
  written_at_ = worker_.loop().now() + 1us;
}

void Session::forward(const Request& request) {
  if (backend_->hot != nullptr && answer_from_memory(request)) return;
  PendingReply& reply = begin_call(request, request.raw.size());
  follow_write(reply, request.facts);
  client::run_command(backend_->router, request.facts, request.words, options(request), reply);
}

// It waits at the server, so on a connection of its own; the client may leave meanwhile.
void Session::forward_alone(const Request& request) {
  PendingReply& reply = begin(request.raw.size());
  follow_write(reply, request.facts);
  is_alone_ = true;
  client::CallOptions with = options(request);
  with.timeout = kForever;
  // The reply may have come already, and serve another request.
  const client::Router::Ticket ticket =
      client::run_command(backend_->router, request.facts, request.words, with, reply);
  if (first_ == &reply && reply.session == this) reply.ticket = ticket;
}

}  // namespace banyan::proxy

#include "programs/proxy/core/reply_queue.h"

#include <utility>

#include "base/check.h"
#include "programs/proxy/core/failure_text.h"

namespace banyan::proxy {

// These two are defined here so that the compiler can inline ReplyQueue::settle() into them.
void PendingReply::on_reply(Bytes reply) {
  DCHECK(!is_settled && (queue != nullptr || next == nullptr));  // It is answered once.
  if (queue == nullptr) return owner.give_back(*this);
  queue->settle(*this, reply);
}

void PendingReply::on_failure(const client::Failure& failure) {
  if (queue == nullptr) return owner.give_back(*this);
  queue->settle(*this, failure);
}

void PendingReply::release_later_requests() const {
  if (queue != nullptr) queue->release_later_requests();
}

ReplyQueue::ReplyQueue(Connection& connection, const RequestInput& input, const Login& login)
    : connection_(connection),
      input_(input),
      login_(login),
      is_observed_(login.guard() != nullptr || connection.worker().timing() != nullptr) {}

// No PendingReply may still point to the queue.
ReplyQueue::~ReplyQueue() { CHECK(first_ == nullptr); }

PendingReply& ReplyQueue::begin_internal() {
  PendingReply& reply = enqueue(0);
  reply.is_silent = true;
  return reply;
}

void ReplyQueue::hold_up_later_requests() {
  CHECK(!is_empty());  // only the last pending reply lets later requests proceed
  holds_up_ = true;
}

void ReplyQueue::mark_as_write(PendingReply& reply) {
  CHECK(reply.queue == this && !reply.is_write);
  reply.is_write = true;
  ++pending_writes_;
  DCHECK(pending_writes_ <= count_);
}

void ReplyQueue::note_write_answered() { written_at_ = connection_.worker().loop().now() + 1us; }

void ReplyQueue::mark_as_blocked(PendingReply& reply, client::Router::Ticket ticket) {
  // If the reply has already arrived, the PendingReply may be serving another request.
  if (first_ != &reply || reply.queue != this) return;
  reply.ticket = ticket;
}

void ReplyQueue::unblock(Bytes encoded) {
  CHECK(is_blocked());
  login_.router().cancel(first_->ticket);
  settle(*first_, encoded);
}

void ReplyQueue::settle(PendingReply& reply, Bytes bytes) {
  DCHECK(reply.queue == this && !reply.is_settled);
  // A settled reply stays in the queue only while an earlier reply is still pending.
  DCHECK(first_ != nullptr && !first_->is_settled && last_->next == nullptr);
  prefetch_line(reply.next);  // it is accessed below
  if (reply.is_write) [[unlikely]] {
    CHECK(pending_writes_ > 0);
    --pending_writes_;
    note_write_answered();
  }
  if (is_observed_ && !account_for(reply, bytes.size())) [[unlikely]]
    bytes = login_.pool().too_large();
  if (bytes.starts_with('-')) [[unlikely]]
    return settle_error(reply, bytes);
  pass_on(reply, bytes);
}

void ReplyQueue::settle(PendingReply& reply, const client::Failure& failure) {
  settle(reply, encode_failure(login_.pool().pool(), failure));
}

void ReplyQueue::settle_error(PendingReply& reply, Bytes error) {
  ++login_.pool().counters.usage.errors;
  std::string recoded = with_outcome_code(login_.pool(), error, reply.may_write);
  if (recoded.empty()) recoded = with_advice(login_.pool().pool(), error);
  pass_on(reply, recoded.empty() ? error : Bytes(recoded));
}

void ReplyQueue::pass_on(PendingReply& reply, Bytes bytes) {
  if (&reply != first_) {
    reply.bytes = bytes;
    reply.is_settled = true;
    settled_bytes_ += bytes.size();
    connection_.worker().note_memory(bytes.size());
    return limit_unsent();
  }
  if (!reply.is_silent) push(bytes);
  release_first();
  while (first_ != nullptr && first_->is_settled) {
    DCHECK(settled_bytes_ >= first_->bytes.size());
    settled_bytes_ -= first_->bytes.size();
    if (!first_->is_silent) push(first_->bytes);
    release_first();
  }
  wake_input();
  if (connection_.is_ending()) connection_.expect_to_send();  // also after a silent reply
}

void ReplyQueue::push(Bytes encoded) {
  limit_unsent();
  connection_.append(encoded);
}

void ReplyQueue::abandon() {
  CHECK(!connection_.is_open());
  WorkerContext& worker = connection_.worker();
  while (PendingReply* const reply = first_) {
    if (reply->observation != nullptr && reply->observation->timed.turn != nullptr)
      worker.timing()->on_abandoned(reply->observation->timed, connection_.facts());
    first_ = reply->next;
    reply->next = nullptr;
    reply->queue = nullptr;
    // Any other reply is given back when its answer arrives.
    if (reply->ticket.request != nullptr) {
      login_.router().cancel(reply->ticket);
      worker.pending().give_back(*reply);
    } else if (reply->is_settled) {
      worker.pending().give_back(*reply);
    }
  }
  count_ = pending_writes_ = 0;
  request_bytes_ = settled_bytes_ = 0;
  holds_up_ = false;
}

void ReplyQueue::release_first() {
  PendingReply& reply = *first_;
  DCHECK(reply.queue == this && count_ > 0 && request_bytes_ >= reply.request_bytes);
  first_ = reply.next;
  --count_;
  request_bytes_ -= reply.request_bytes;
  DCHECK(is_empty() == (first_ == nullptr));
  DCHECK(!is_empty() || (request_bytes_ == 0 && settled_bytes_ == 0 && pending_writes_ == 0));
  if (is_empty()) holds_up_ = false;
  connection_.worker().pending().give_back(reply);
}

void ReplyQueue::limit_unsent() {
  if (unsent() > Connection::kUnreadMax && !connection_.is_evicted()) [[unlikely]]
    connection_.evict("it has more than 256 MiB of unread replies");
}

void ReplyQueue::observe(PendingReply& reply, const Request& request) {
  if (reply.observation == nullptr) reply.observation = std::make_unique<Observation>();
  reply.is_observed = true;
  if (Timing* const timing = connection_.worker().timing())
    reply.observation->timed = timing->begin(request.words, request.raw);
  if (const Guard* const guard = login_.guard()) reply.observation->key_meter = guard->key_meter();
}

// Records the time and size of a reply. Returns false if the reply is too large for a client.
bool ReplyQueue::account_for(PendingReply& reply, std::size_t bytes) {
  WorkerContext& worker = connection_.worker();
  Observation none;
  Observation& observation = reply.observation == nullptr ? none : *reply.observation;
  if (observation.timed.turn != nullptr)
    worker.timing()->on_reply(std::move(observation.timed), connection_.facts(),
                              login_.pool().counters.usage);
  Guard* const guard = login_.guard();
  return guard == nullptr || guard->allows_reply(bytes, observation.key_meter, worker.loop().now());
}

}  // namespace banyan::proxy

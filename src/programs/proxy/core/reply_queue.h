// ReplyQueue: the replies that are owed to one client. It passes them to the connection in the
// order of the requests, and decides whether another request may start.
//
// Vocabulary   A reply is *pending* from the start of its request until it has been passed to the
//              connection. It is *settled* when its bytes are known but an earlier reply is not.
//              A request *holds up* later requests if these must not start until all pending
//              replies have arrived. The client is *blocked* while a command such as BLPOP waits at
//              a server. A *push* is a message or an invalidation, which answers no request.
// Invariants   There is one reply for each request, in the order of the requests. The reply to a
//              blocking command is the only pending one when the command starts. No request starts
//              while 1,024 requests or 1 MiB of requests are under way, or while the client has
//              not read 256 KiB of replies.
// Threads      Only the worker's thread uses it.
// Failure      A failure to reach a server becomes an error reply (failure_text.h). If more than
//              Connection::kUnreadMax bytes pile up, the client is evicted.
#pragma once

#include <cstdint>

#include "programs/proxy/core/connection.h"
#include "programs/proxy/core/login.h"
#include "programs/proxy/core/pending_reply.h"
#include "programs/proxy/core/request.h"
#include "programs/proxy/core/request_input.h"

namespace banyan::proxy {

// The modes of CLIENT REPLY. The numbers are part of the text that a successor process receives.
enum class ReplyMode : std::uint8_t { on = 0, off = 1, skip = 2 };

class ReplyQueue {
 public:
  ReplyQueue(Connection& connection, const RequestInput& input, const Login& login);
  ~ReplyQueue();
  ReplyQueue(const ReplyQueue&) = delete;
  ReplyQueue& operator=(const ReplyQueue&) = delete;

  bool is_empty() const { return count_ == 0; }
  // Returns the size of all known replies and pushes that have not been written yet.
  std::size_t unsent() const { return connection_.unsent() + settled_bytes_; }
  std::size_t held_bytes() const { return settled_bytes_; }
  // Returns whether no request has started after that of `reply`.
  bool is_last(const PendingReply& reply) const { return last_ == &reply; }
  ReplyMode mode() const { return mode_; }
  void set_mode(ReplyMode mode) { mode_ = mode; }

  // ---- Starting a request.
  bool may_start_request() const {
    if (connection_.worker().pending().is_full()) return false;
    if (is_empty()) return unsent() < kUnsentMax;
    // No request may overtake one of the same client that is on its way to another server.
    const Backend& backend = login_.backend();
    return !holds_up_ && !backend.is_replaced && backend.router.detours() == detours_ &&
           count_ < kPendingMax && request_bytes_ < kRequestBytesMax && unsent() < kUnsentMax;
  }
  // Schedules the session if its input is paused and may now proceed.
  void wake_input() {
    if (input_.is_paused() && may_start_request()) connection_.schedule();
  }
  // Reserves the place for the reply to a request. The result must be answered exactly once.
  PendingReply& begin(std::size_t request_bytes = 0) {
    if (is_empty()) detours_ = login_.router().detours();
    PendingReply& reply = enqueue(request_bytes);
    reply.is_silent = mode_ != ReplyMode::on;
    if (mode_ == ReplyMode::skip) mode_ = ReplyMode::on;
    ++login_.pool().counters.usage.requests;
    return reply;
  }
  // The same for a request that is timed, and whose reply counts toward the limits for its keys.
  PendingReply& begin_observed(const Request& request, std::size_t request_bytes) {
    PendingReply& reply = begin(request_bytes);
    if (is_observed_) [[unlikely]]
      observe(reply, request);
    return reply;
  }
  // The same for a request that the proxy sends for itself. The client does not see the reply.
  PendingReply& begin_internal();
  // Answers a request whose reply is already known.
  void add(Bytes encoded) { settle(begin(), encoded); }
  // Requires a pending reply.
  void hold_up_later_requests();
  void release_later_requests() {
    holds_up_ = false;
    wake_input();
  }

  // ---- Reading one's own writes.
  void mark_as_write(PendingReply& reply);
  bool has_pending_writes() const { return pending_writes_ > 0; }
  // The client's last write was answered before this moment.
  Instant written_at() const { return written_at_; }
  void note_write_answered();
  // When the last write began, for CLIENT POSITION.
  Instant write_began() const { return write_began_; }
  void note_write_began(Instant now) { write_began_ = now; }

  // ---- Blocking.
  bool is_blocked() const { return first_ != nullptr && first_->ticket.request != nullptr; }
  // Records how to cancel the command of `reply`, unless that has already been answered.
  void mark_as_blocked(PendingReply& reply, client::Router::Ticket ticket);
  // Cancels the blocking command, and answers it with `encoded`.
  void unblock(Bytes encoded);

  // ---- Replies and pushes.
  void settle(PendingReply& reply, Bytes bytes);
  void settle(PendingReply& reply, const client::Failure& failure);
  bool accepts_pushes() const { return connection_.is_open() && !connection_.is_ending(); }
  // Passes the bytes to the connection at once, ahead of all pending replies.
  void push(Bytes encoded);
  // Passes the bytes to the connection after all replies that are pending now.
  void push_after_pending(Bytes encoded) { settle(enqueue(0), encoded); }
  // Drops all pending replies and cancels a blocking command. Requires a closed connection.
  void abandon();

 private:
  static constexpr std::size_t kPendingMax = 1024;
  static constexpr std::size_t kRequestBytesMax =
      kLargeRequest;  // so that no request overtakes a large one
  static constexpr std::size_t kUnsentMax = 256UL * 1024;

  PendingReply& enqueue(std::size_t request_bytes) {
    PendingReply& reply = connection_.worker().pending().take(request_bytes);
    reply.queue = this;
    reply.request_bytes = request_bytes;
    (first_ == nullptr ? first_ : last_->next) = &reply;
    last_ = &reply;
    ++count_;
    request_bytes_ += request_bytes;
    return reply;
  }
  [[gnu::cold]] void settle_error(PendingReply& reply, Bytes error);
  void pass_on(PendingReply& reply, Bytes bytes);
  void release_first();
  void limit_unsent();
  void observe(PendingReply& reply, const Request& request);
  bool account_for(PendingReply& reply, std::size_t bytes);

  Connection& connection_;
  const RequestInput& input_;
  const Login& login_;
  PendingReply* first_ = nullptr;
  PendingReply* last_ = nullptr;   // valid only if first_ is not null
  std::size_t request_bytes_ = 0;  // the size of the requests whose replies are pending
  std::size_t settled_bytes_ = 0;
  std::uint64_t detours_ = 0;  // Router::detours() when the queue was last empty
  Instant written_at_{}, write_began_{};
  std::uint32_t count_ = 0;
  std::uint32_t pending_writes_ = 0;
  ReplyMode mode_ = ReplyMode::on;
  bool holds_up_ = false;
  const bool is_observed_;  // requests are timed, or the client has a Guard
};

}  // namespace banyan::proxy

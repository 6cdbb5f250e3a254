// PendingReply: a reply that is owed to a client, from its request until it can leave in its turn.
//
//   free -> owed -> settled: its bytes are known, earlier replies are not -> free
//
// Invariants   It outlives its session: what comes then is dropped.
// Threads      The loop's.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "client/router.h"
#include "programs/proxy/core/meters.h"
#include "programs/proxy/core/timing.h"

namespace banyan::proxy {

class PendingReplies;
class ReplyQueue;

// Where requests are timed, or limits are set.
struct Watched {
  Timed timed = {};
  Meter* payer = nullptr;  // for the reply, beside the client
};

// Its first cache line has what a reply needs that comes in its turn.
class alignas(64) PendingReply final : public client::Answer {
 public:
  explicit PendingReply(PendingReplies& of) : owner(of) {}

  void on_reply(Bytes reply) override;
  void on_failure(const client::Failure& failure) override;
  // Returns false if the client has gone. The reply must still be answered.
  bool is_awaited() const { return queue != nullptr; }

  PendingReplies& owner;
  ReplyQueue* queue = nullptr;  // null when the client has gone
  PendingReply* next = nullptr;
  std::size_t request_bytes = 0;
  client::Router::Ticket ticket;
  bool is_settled = false;
  bool is_silent = false;            // the client wants none
  bool is_write = false;             // see ReplyQueue::mark_as_write()
  bool is_watched = false;           // `watched` is in use
  std::string bytes;                 // when it is settled
  std::unique_ptr<Watched> watched;  // made when it is needed, and kept
};

// Those of one worker, for using them again.
class PendingReplies {
 public:
  explicit PendingReplies(std::size_t request_bytes_max) : request_bytes_max_(request_bytes_max) {}

  // No request may start while so many are under way, including those of clients that have gone.
  bool is_full() const { return request_bytes_ > request_bytes_max_; }
  // Returns true once after each time that it was full.
  bool has_room_again() { return was_full_ && !is_full() && std::exchange(was_full_, false); }

  // The caller stores `request_bytes` in the result.
  PendingReply& take(std::size_t request_bytes) {
    request_bytes_ += request_bytes;
    was_full_ |= is_full();
    if (free_ == nullptr) return all_.emplace_back(*this);
    PendingReply& taken = *free_;
    free_ = taken.next;
    fetch_lines(free_, 1);  // for the next request
    taken.next = nullptr;
    return taken;
  }
  void give_back(PendingReply& reply) {
    constexpr std::size_t kKeptBytes = 1024;
    if (reply.is_settled) {
      if (reply.bytes.capacity() > kKeptBytes) std::string().swap(reply.bytes);
      reply.bytes.clear();
    }
    if (std::exchange(reply.is_watched, false)) [[unlikely]]
      *reply.watched = {};
    request_bytes_ -= reply.request_bytes;
    reply.queue = nullptr;
    reply.is_settled = reply.is_silent = reply.is_write = false;
    reply.ticket = {};
    reply.next = free_;
    free_ = &reply;
  }

 private:
  std::deque<PendingReply> all_;
  PendingReply* free_ = nullptr;
  const std::size_t request_bytes_max_;
  std::size_t request_bytes_ = 0;
  bool was_full_ = false;
};

}  // namespace banyan::proxy

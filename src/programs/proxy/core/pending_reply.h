// PendingReply: a reply that is owed to a client, from the start of its request until all earlier
// replies have been passed on.
//
//   free -> owed -> settled: its bytes are known, earlier replies are not -> free
//
// Invariants   It may outlive its session. A reply that arrives after that is dropped.
// Threads      Only the worker's thread uses it.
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

// What is recorded about a request if requests are timed or limits are set.
struct Observation {
  Timed timed = {};
  Meter* key_meter = nullptr;  // the key limit that the reply counts toward, or null
};

// The first cache line holds all members that are needed for a reply that arrives in order.
class alignas(64) PendingReply final : public client::Answer {
 public:
  explicit PendingReply(PendingReplies& of) : owner(of) {}

  void on_reply(Bytes reply) override;
  void on_failure(const client::Failure& failure) override;
  // Undoes ReplyQueue::hold_up_later_requests(), which only this request may have called.
  void release_later_requests() const;
  // Returns false if the client has gone. The reply must still be answered.
  bool is_awaited() const { return queue != nullptr; }

  PendingReplies& owner;
  ReplyQueue* queue = nullptr;  // null when the client has gone
  PendingReply* next = nullptr;
  std::size_t request_bytes = 0;
  client::Router::Ticket ticket;
  bool is_settled = false;
  bool is_silent = false;                    // the client does not get this reply
  bool is_write = false;                     // see ReplyQueue::mark_as_write()
  bool may_write = false;                    // the request may change something at a server
  bool is_observed = false;                  // `observation` is in use
  std::string bytes;                         // the reply, once it is settled
  std::unique_ptr<Observation> observation;  // allocated on first use, and then kept
};

// The PendingReply objects of one worker, which are reused.
class PendingReplies {
 public:
  explicit PendingReplies(std::size_t request_bytes_max) : request_bytes_max_(request_bytes_max) {}

  // Returns true if the requests in progress are so large that no other may start. This includes
  // the requests of clients that have gone.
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
    if (std::exchange(reply.is_observed, false)) [[unlikely]]
      *reply.observation = {};
    request_bytes_ -= reply.request_bytes;
    reply.queue = nullptr;
    reply.is_settled = reply.is_silent = reply.is_write = reply.may_write = false;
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

// Coalescing: decides whether a worker sleeps briefly between two turns of its loop. A worker with
// many clients is otherwise woken for almost every request and reply, and sends each request to its
// server alone. The sleep lets them share these costs, as network cards coalesce their interrupts.
// At such times, it also holds the first replies to a pipeline back, so that all share one send.
//
// The worker does not always sleep, because that would halve the throughput of a few fast clients.
// The thresholds are fixed times, so a faster machine needs more clients before it sleeps.
//
// Vocabulary   A read is *hurried* if it follows the previous read from the same client so closely
//              that the sleeps would slow this client down noticeably.
// Invariants   The worker sleeps only if the previous period had many reads and few hurried ones,
//              and never after a long turn, during which work has accumulated by itself.
// Threads      Only the worker's thread uses it.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/time.h"

namespace banyan::proxy {

class Coalescing {
 public:
  static constexpr Duration kSleep = 30us;  // Linux adds its timer slack of 50 µs
  static constexpr Duration kLongTurn = 150us;
  static constexpr Duration kHoldMax = 1ms;

  // `gap` is the time since the previous read from the same client.
  void on_read(Duration gap) {
    ++reads_;
    if (gap < kHurriedGap) ++hurried_reads_;
  }

  // To be called once in each turn.
  bool is_worthwhile(Instant now);

  // Returns true if `bytes` of output should wait for the replies that are still owed. The caller
  // keeps `since` for each client.
  bool holds(bool is_more_owed, std::size_t bytes, Instant now, Instant& since) const {
    if (since == Instant{}) since = now;
    const bool waits =
        is_worthwhile_ && is_more_owed && bytes < kHeldBytesMax && now - since < kHoldMax;
    if (!waits) since = {};
    return waits;
  }
  // Returns true if the worker must arrange to be woken after kHoldMax.
  bool needs_alarm(Instant now) {
    if (now < alarm_at_) return false;
    alarm_at_ = now + kHoldMax;
    return true;
  }

 private:
  static constexpr std::size_t kHeldBytesMax = 16UL * 1024;
  static constexpr Duration kPeriod = 10ms, kTimePerReadMax = 125us, kHurriedGap = 500us;
  static constexpr std::int64_t kHurriedShare = 8;  // at most one in this many reads may be hurried

  Instant period_began_{}, alarm_at_{};
  std::int64_t reads_ = 0, hurried_reads_ = 0;
  bool is_worthwhile_ = false;
};

}  // namespace banyan::proxy

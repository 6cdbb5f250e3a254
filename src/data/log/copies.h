// Copies: the appends that have their place in the log, but are still copying their bytes there.
//
// Each worker announces its copy in a cache line of its own, so appends share nothing here. Those
// who need the bytes or the blocks look at all announcements, which happens once for many appends.
//
// Invariants   A copy is announced before its end is published. A thread that has seen an offset
//              published, and then no copy that begins before it, may read all bytes up to it.
// Threads      begin() is called under the log's lock. end() is called by the same thread without
//              it, so the holder of the lock may wait for copies. Any thread may call the others.
#pragma once

#include <algorithm>
#include <atomic>
#include <vector>

#include "base/check.h"
#include "base/yield_point.h"
#include "data/log/offset.h"
#include "data/log/spin_lock.h"

namespace banyan::log {

class Copies {
 public:
  explicit Copies(unsigned workers) : places_(workers) {}

  // Threads that give the same number take turns.
  void begin(unsigned worker, Offset start) {
    DCHECK(worker < places_.size());
    wait_for(places_[worker], Offset(kNone));
    places_[worker].start.store(start.bytes(), std::memory_order_release);
  }
  void end(unsigned worker) { places_[worker].start.store(kNone, std::memory_order_release); }

  bool any_before(Offset end) const {
    return std::ranges::any_of(places_, [&](const Place& place) { return place.is_before(end); });
  }
  void wait_for_all_before(Offset end) const {
    for (const Place& place : places_) wait_for(place, end);
  }

 private:
  static constexpr std::int64_t kNone = INT64_MAX;

  struct alignas(64) Place {
    std::atomic<std::int64_t> start = kNone;
    bool is_before(Offset end) const { return start.load(std::memory_order_acquire) < end.bytes(); }
  };

  static void wait_for(const Place& place, Offset end) {
    const auto is_done = [&] { return !place.is_before(end); };
    if (is_done()) [[likely]]
      return;
    yield_until("a copy into the log", is_done);
    spin_until(is_done);
  }

  std::vector<Place> places_;
};

}  // namespace banyan::log

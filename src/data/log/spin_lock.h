// SpinLock: a lock for sections that usually take some dozens of nanoseconds.
//
// A std::mutex puts a waiting thread to sleep, and its unlock() is an atomic exchange, which waits
// until all earlier stores have reached the cache. Both take longer than such a section. This lock
// is released by a plain store. Therefore it cannot wake a sleeper, and a thread that has spun in
// vain, because the holder has lost its core, polls at short intervals.
//
// Threads   Any thread may use the lock. It is not recursive.
#pragma once

#include <atomic>
#include <chrono>
#include <thread>

#include "base/spin.h"

namespace banyan::log {

// Each attempt takes a cache line from the thread that we wait for, so the pauses between attempts
// grow.
template <class Attempt>
[[gnu::noinline]] void spin_until(const Attempt& succeeds) {
  constexpr int kPausesMax = 64, kYieldsMax = 16;
  for (int round = 0;; round += round < kYieldsMax ? 1 : 0) {
    for (int pauses = 1; pauses <= kPausesMax; pauses *= 2) {
      for (int i = 0; i < pauses; ++i) pause_in_spin();
      if (succeeds()) return;
    }
    round < kYieldsMax ? std::this_thread::yield()
                       : std::this_thread::sleep_for(std::chrono::microseconds(50));
  }
}

class SpinLock {
 public:
  void lock() {
    if (!try_lock()) [[unlikely]]
      spin_until([this] { return try_lock(); });
  }
  bool try_lock() { return !is_held_.exchange(true, std::memory_order_acquire); }
  void unlock() { is_held_.store(false, std::memory_order_release); }

 private:
  std::atomic<bool> is_held_ = false;
};

}  // namespace banyan::log

// PartitionLock: spins a moment, then sleeps on a futex. Held for the length of a command.
//
// Threads   Any; not recursive; the thread that locked unlocks.
#pragma once

#include <atomic>
#include <cstdint>

#include "base/long_wait.h"
#include "base/spin.h"
#include "base/yield_point.h"

namespace banyan::store {

class PartitionLock {
 public:
  // (Sequentially consistent, for SharedReads.)
  void lock() {
    yield_until("a partition", [this] { return is_free(); });
    std::uint32_t expected = kFree;
    if (!state_.compare_exchange_strong(expected, kHeld, std::memory_order_seq_cst)) lock_slowly();
  }
  // A caller that will write must then look for shared reads, as after lock().
  bool try_lock() {
    std::uint32_t expected = kFree;
    return state_.compare_exchange_strong(expected, kHeld, std::memory_order_seq_cst);
  }
  // notify_one() first looks whether any thread sleeps, and that read must not pass the exchange.
  void unlock() {
    if (state_.exchange(kFree, std::memory_order_seq_cst) == kAwaited) state_.notify_one();
  }

  // Wakes those that sleep, so that they look for something useful to do.
  void wake() {
    std::uint32_t awaited = kAwaited;
    if (state_.compare_exchange_strong(awaited, kHeld)) state_.notify_all();
  }

  bool is_free() const { return state_.load(std::memory_order_seq_cst) == kFree; }
  // Returns when it was free at some moment since the call.
  void wait_until_free() {
    yield_until("a partition, to read it", [this] { return is_free(); });
    if (is_free()) [[likely]]
      return;
    // Do not wait on state_ here: unlock() wakes only one sleeper, which must be a thread that
    // takes the lock.
    lock_slowly();
    unlock();
  }

 private:
  static constexpr std::uint32_t kFree = 0;
  static constexpr std::uint32_t kHeld = 1;
  static constexpr std::uint32_t kAwaited = 2;  // held, and a thread may be asleep

  void lock_slowly() {
    for (int spin = 0; spin < 200; ++spin) {
      std::uint32_t expected = kFree;
      if (state_.load(std::memory_order_relaxed) == kFree &&
          state_.compare_exchange_weak(expected, kHeld, std::memory_order_seq_cst))
        return;
      pause_in_spin();
    }
    while (state_.exchange(kAwaited, std::memory_order_seq_cst) != kFree)
      if (!wait_usefully()) state_.wait(kAwaited, std::memory_order_relaxed);
  }

  alignas(64) std::atomic<std::uint32_t> state_ = kFree;
};

}  // namespace banyan::store

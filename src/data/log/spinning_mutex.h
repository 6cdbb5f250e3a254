// SpinningMutex: a mutex for sections that take some dozens of nanoseconds.
//
// A thread that finds a std::mutex locked goes to sleep at once. Sleeping and waking up take a
// hundred times as long as such a section, so this mutex first spins for a few microseconds.
//
// Threads   Any; not recursive.
#pragma once

#include <mutex>

namespace banyan::log {

class SpinningMutex {
 public:
  void lock() {
    if (!mutex_.try_lock()) [[unlikely]]
      lock_slowly();
  }
  bool try_lock() { return mutex_.try_lock(); }
  void unlock() { mutex_.unlock(); }

 private:
  // Each attempt takes the cache line from the holder, so the pauses between attempts grow.
  [[gnu::noinline]] void lock_slowly() {
    constexpr int kPausesMax = 64;
    for (int pauses = 1; pauses <= kPausesMax; pauses *= 2) {
      for (int i = 0; i < pauses; ++i) __builtin_ia32_pause();
      if (mutex_.try_lock()) return;
    }
    mutex_.lock();
  }

  std::mutex mutex_;
};

}  // namespace banyan::log

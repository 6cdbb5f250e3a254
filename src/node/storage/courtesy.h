// Lets a thread that computes for seconds offer its processor to other programs.
//
// The kernel lets a busy thread run for milliseconds before it turns to another, and a server on
// the same processor cannot answer its clients meanwhile. A thread that offers its processor often
// prevents that. Such a server soon returns the processor, but a program that computes keeps it for
// a whole time slice at each offer. A thread therefore earns the time for its offers by its work.
//
// Invariants   The offers of a thread take at most 1.4 times its processor time, whatever else runs
//              on the machine.
// Threads      Any. No result may depend on it, because it uses the real clocks.
#pragma once

#include <algorithm>
#include <chrono>
#include <ctime>
#include <thread>
#include <utility>

namespace banyan::node {

// If no other thread is waiting for the processor, this returns at once.
inline void give_way() {
  using std::chrono::nanoseconds;
  constexpr nanoseconds kCreditMax = std::chrono::milliseconds(100);
  thread_local nanoseconds worked{}, credit{};
  timespec used{};
  if (::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used) != 0) return;
  const nanoseconds before =
      std::exchange(worked, std::chrono::seconds(used.tv_sec) + nanoseconds(used.tv_nsec));
  credit = std::min(credit + (worked - before) * 7 / 5, kCreditMax);
  if (credit < nanoseconds::zero()) return;
  const auto began = std::chrono::steady_clock::now();
  std::this_thread::yield();
  credit -= std::chrono::steady_clock::now() - began;
}

}  // namespace banyan::node

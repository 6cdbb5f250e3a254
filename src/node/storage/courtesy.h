// Courtesy: lets threads that compute for seconds offer their processors to other programs.
//
// The kernel lets a busy thread run for milliseconds before it turns to another, and a server on
// the same processor cannot answer its clients meanwhile. A thread that offers its processor often
// prevents that. Such a server soon returns the processor, but a program that computes keeps it for
// a whole time slice at each offer. No further offer is therefore made until the threads have
// continued for several times as long as the last one took.
//
// Invariants   Offers take at most about a fifth of the time, whatever else runs on the machine.
// Threads      Any. No result may depend on it, because it uses the real clock.
#pragma once

#include <atomic>
#include <chrono>
#include <thread>

namespace banyan::node {

class Courtesy {
 public:
  // If no other thread is waiting for the processor, this returns at once.
  void give_way() {
    const Clock::time_point began = Clock::now();
    if (began < next_offer_.load(std::memory_order_relaxed)) return;
    std::this_thread::yield();
    const Clock::time_point ended = Clock::now();
    next_offer_.store(ended + kWorkPerWait * (ended - began), std::memory_order_relaxed);
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr int kWorkPerWait = 4;

  std::atomic<Clock::time_point> next_offer_{};
};

}  // namespace banyan::node

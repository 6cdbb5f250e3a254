// Fiber: runs a call on its own stack, so that it can stop in the middle and go on later.
//
// Invariants   run() and resume() return when the task is over or has called suspend(). A fiber is
//              never destroyed while it is busy, because its stack would not be unwound.
// Threads      None; all calls from one thread.
#pragma once

#include <cstddef>

#include "base/env.h"

namespace banyan::sim {

class Fiber {
 public:
  Fiber();
  ~Fiber();
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // Begins `task` on this stack. Requires: !is_busy().
  void run(Task task);
  // Goes on behind the suspend() where the task stopped.
  void resume();
  // From within the task: returns to the caller of run() or resume().
  void suspend();
  // A task has begun and is not over.
  bool is_busy() const { return is_busy_; }

 private:
  static void enter(Fiber* fiber);
  void work();

  char* memory_;
  void* own_;                // where this stack stands while others run
  void* outside_ = nullptr;  // and where the caller's does
  Task task_;
  bool is_busy_ = false;
  // What the address sanitizer must know of the caller's stack.
  [[maybe_unused]] const void* outside_bottom_ = nullptr;
  [[maybe_unused]] std::size_t outside_bytes_ = 0;
};

}  // namespace banyan::sim

// ThreadPool: runs many tasks that wait for a disk at the same time.
//
// Invariants   Tasks begin in the order in which they were given, and each of them runs. A thread
//              is started only when all others are busy.
// Threads      add(): any thread.
// Failure      If the process may have no more threads, the pool makes do with those that it has.
//              Without any, add() runs the task itself.
#pragma once

#include <pthread.h>

#include <condition_variable>
#include <deque>
#include <mutex>
#include <vector>

#include "base/env.h"

namespace banyan::os {

class ThreadPool {
 public:
  static constexpr std::size_t kThreadsMax = 64;

  ThreadPool() = default;
  ThreadPool(const ThreadPool&) = delete;
  ThreadPool& operator=(const ThreadPool&) = delete;
  ~ThreadPool() { drain(); }

  void add(Task task);
  // Runs what is left, and ends the threads. Meanwhile, only the tasks may call add().
  void drain();

 private:
  void start_thread();
  void run();

  std::mutex mutex_;
  std::condition_variable given_;
  std::deque<Task> tasks_;
  std::vector<pthread_t> threads_;
  std::size_t idle_ = 0;
  bool is_ending_ = false;
};

}  // namespace banyan::os

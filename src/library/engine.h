// Engine: the connections of a Client, and the threads that take turns in serving them.
//
// A waiting caller never spins, because that would keep the leader or a local server from running.
//
// Vocabulary   A *waiter* is a thread that waits for an event. The waiter that *leads* runs the
//              event loop for all of them. The others sleep until they are served or become the
//              leader.
// How it works A single caller sends and receives by itself, with two system calls. Concurrent
//              callers share one send and one receive, because each yields to the others before it
//              leads or sleeps.
//              Futures are *unattended* work. Callers advance it along with their own work, and the
//              library's thread takes over only when they pause, because a call that another thread
//              serves costs two more context switches.
// Invariants   While any thread sleeps, another thread leads, and passes the lead on when it
//              returns. If work has to continue although no caller waits, the library's thread
//              leads.
// Threads      Any. Everything that the lock of enter() protects is accessed only under that lock.
#pragma once

#include <semaphore.h>

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "client/run_command.h"
#include "library/caller_loop.h"
#include "library/forks.h"
#include "library/settings.h"

namespace banyan::library {

std::uint64_t draw_seed();

class Waiter {
 public:
  Waiter() = default;
  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;

  std::atomic<bool> is_done = false;

 private:
  friend class Engine;
  void sleep();

  sem_t wake_;
  bool leads_ = false;
  bool is_asleep_ = false;
  std::size_t place_ = 0;  // its index in Engine::sleepers_
};

class Engine {
 public:
  using Lock = std::unique_lock<std::mutex>;

  explicit Engine(const v1::detail::Settings& settings);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  // Returns whether the parent process created this Engine before a fork(). If so, no other method
  // may be called.
  bool is_inherited() const { return forks_ != count_forks(); }

  // Takes the lock, updates the loop's time, and processes events since the last turn.
  Lock enter();
  client::Router& router() { return router_; }
  CallerLoop& loop() { return loop_; }

  // Returns when `waiter` is done. The lock may have been released by then.
  void await(Waiter& waiter, Lock& lock);
  // Marks `waiter` as done. The caller holds the lock.
  void finish(Waiter& waiter);
  // Writes the started commands, unless a leader is about to do so. The caller holds the lock.
  void flush();

  // Declares work that must continue although no caller waits for it. Each call must be matched by
  // one of end_background().
  void begin_background();
  void end_background();
  // Declares such work that can wait briefly for a caller to lead. The caller holds the lock.
  void begin_unattended();
  void end_unattended();
  // Schedules `callback` to run on the library's thread, without the lock. The caller holds the
  // lock.
  void call_back(std::function<void()> callback);
  bool is_background_thread() const {
    return background_thread_.get_id() == std::this_thread::get_id();
  }

 private:
  static constexpr int kCreditMax = 300;

  // If this returns true, the lock may have been released.
  bool is_served_awake(Waiter& waiter, Lock& lock);
  void lead(Waiter& waiter, Lock& lock);
  void turn(Lock& lock, bool waits);
  void hand_over();
  void resign();  // like hand_over(), but without flushing
  void wake_served(Lock& lock);
  void wake_background();
  void work_in_background();
  void run_callbacks(Lock& lock);
  void lead_in_background(Lock& lock);

  const unsigned forks_ = count_forks();
  std::mutex mutex_;
  CallerLoop loop_;
  client::Router router_;
  bool has_leader_ = false;
  unsigned crowded_ = 0;  // for this many more calls, concurrent callers are expected
  std::atomic<int> yielding_ = 0;
  // The budget for yielding. It decreases when waiters have to sleep although they have yielded.
  int credit_ = kCreditMax;
  int sleeping_calls_ = 0;  // this many more calls sleep without yielding first
  std::vector<Waiter*> sleepers_, served_;
  std::size_t background_ = 0, unattended_ = 0;
  bool expects_caller_ = false;     // a caller is likely to advance the unattended work soon
  bool is_background_idle_ = true;  // the library's thread does nothing until it is woken
  bool is_standing_in_ = false;     // the library's thread leads, and only for unattended work
  std::vector<std::function<void()>> callbacks_;
  bool is_ending_ = false;
  std::condition_variable background_wake_;
  std::thread background_thread_;
};

}  // namespace banyan::library

// Engine: the connections of a Client, and the threads that take turns in serving them.
//
// Vocabulary   A *waiter* is a thread that needs something to happen. The one that *leads* runs the
//              loop for all; the others sleep until they are served, or until the lead is theirs.
// How it works A single caller sends and receives by itself: two calls of the kernel. Many callers
//              share one send and one receive: each lets the others run before it leads or sleeps.
//              Futures are *unattended* work: callers advance it along with their own, and the
//              library's thread stands in only when they pause, because a call that another thread
//              serves costs two context switches more.
// Invariants   While threads sleep, another leads, and hands over when it leaves. If something
//              has to go on though none waits, a thread of the library leads.
// Threads      All; what is reached through the lock of enter(), only under it.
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
  std::size_t place_ = 0;  // among the sleepers
};

class Engine {
 public:
  using Lock = std::unique_lock<std::mutex>;

  explicit Engine(const v1::detail::Settings& settings);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  // Whether it was made before a fork(), by the parent. Then nothing else may be called.
  bool is_inherited() const { return forks_ != count_forks(); }

  // The time is fresh, and what has happened since the last turn is known.
  Lock enter();
  client::Router& router() { return router_; }
  CallerLoop& loop() { return loop_; }

  // Returns when `waiter` is done; the lock may be open then.
  void await(Waiter& waiter, Lock& lock);
  // Under the lock.
  void finish(Waiter& waiter);
  // What was started leaves, if no leader will see to it. Under the lock.
  void flush();

  // Something has to go on though nobody waits for it; once for each end_background().
  void begin_background();
  void end_background();
  // The same for work that can wait briefly for a caller to lead. Under the lock.
  void begin_unattended();
  void end_unattended();
  // Runs it on the thread of the library, without the lock. Under the lock.
  void call_back(std::function<void()> callback);
  bool is_background_thread() const {
    return background_thread_.get_id() == std::this_thread::get_id();
  }

 private:
  static constexpr int kCreditMax = 300;

  // True: the lock may be open.
  bool is_served_awake(Waiter& waiter, Lock& lock);
  void lead(Waiter& waiter, Lock& lock);
  void turn(Lock& lock, bool waits);
  void hand_over();
  void resign();  // the same without sending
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
  unsigned crowded_ = 0;  // for so many calls more, others are expected
  std::atomic<int> yielding_ = 0;
  int credit_ = kCreditMax;  // of yielding: falls when waiters have to sleep after it
  int sleeping_calls_ = 0;   // so many more do not try it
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

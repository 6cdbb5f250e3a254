// Errands: a thread that runs blocking tasks in order, for a loop that must not wait.
//
// Threads     It is made, used and destroyed on the loop's thread.
// Callbacks   `done` runs on the loop after its work, unless the Errands have been destroyed.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include "base/env.h"

namespace banyan::backup {

class Errands {
 public:
  explicit Errands(Loop& loop);
  ~Errands();  // waits for all tasks
  Errands(const Errands&) = delete;
  Errands& operator=(const Errands&) = delete;

  template <class Work, class Done>
  void add(Work work, Done done) {
    push([this, work = std::move(work), done = std::move(done)]() mutable {
      loop_.post(
          [alive = std::weak_ptr(alive_), result = work(), done = std::move(done)]() mutable {
            if (!alive.expired()) done(std::move(result));
          });
    });
  }
  void push(Task work);

 private:
  void run();

  Loop& loop_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  std::mutex mutex_;
  std::condition_variable has_news_;
  std::deque<Task> works_;  // an empty one ends the thread
  std::thread thread_;
};

}  // namespace banyan::backup

// Lets a thread wait for work that runs on the loop of another one.
//
// Threads   Any but the loop's own.
#pragma once

#include <future>

#include "base/env.h"

namespace banyan::os {

// Posts `work` to the loop. The work receives a callback, which it calls with its result, then or
// later.
template <class T, class Work>
std::future<T> start_on_loop(Loop& loop, Work work) {
  std::promise<T> promise;
  std::future<T> future = promise.get_future();
  loop.post([promise = std::move(promise), work = std::move(work)]() mutable {
    work([ended = std::move(promise)](auto... result) mutable {
      ended.set_value(std::move(result)...);
    });
  });
  return future;
}

// Runs a function on the loop, and returns its result.
template <class Work>
auto on_loop(Loop& loop, Work work) {
  std::packaged_task<decltype(work())()> task(std::move(work));
  auto result = task.get_future();
  loop.post(std::move(task));
  return result.get();
}

}  // namespace banyan::os

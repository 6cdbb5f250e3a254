// Lets a thread wait for work that runs on the loop of another one.
//
// Threads   Any but the loop's own.
#pragma once

#include <future>
#include <memory>

#include "base/env.h"

namespace banyan::net {

// Posts `work` to the loop, and returns when it has called its argument, then or later.
inline void run_and_wait(Loop& loop, std::move_only_function<void(Task done)> work) {
  const auto ended = std::make_shared<std::promise<void>>();
  const std::future<void> end = ended->get_future();
  loop.post([ended, work = std::move(work)]() mutable { work([ended] { ended->set_value(); }); });
  end.wait();
}

}  // namespace banyan::net

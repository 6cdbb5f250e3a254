// Alarm: a timer that runs one fixed task at the earliest time that has been requested.
//
// How it works  A request for a time that is not earlier than the pending one costs a comparison,
//               and is then forgotten. The task must therefore set the alarm again for whatever
//               remains to be done.
// Threads       Only the event loop's thread.
// Failure       None.
// Callbacks     The task never runs inside a call to the Alarm, or after the Alarm has been
//               destroyed.
#pragma once

#include <utility>

#include "base/env.h"

namespace banyan::client {

class Alarm {
 public:
  Alarm(Loop& loop, Task task) : loop_(loop), task_(std::move(task)) {}
  ~Alarm() { loop_.cancel(timer_); }
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  // Makes sure that the task runs at `when` or earlier. Instant::max() has no effect.
  void ring_by(Instant when) {
    if (when < time_) set(when);
  }

 private:
  void set(Instant when);

  Instant time_ = Instant::max();  // Instant::max() while the alarm is not set
  Loop& loop_;
  TimerId timer_ = TimerId::none;
  Task task_;
};

}  // namespace banyan::client

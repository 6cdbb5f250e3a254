#include "client/alarm.h"

namespace banyan::client {

void Alarm::set(Instant when) {
  loop_.cancel(timer_);
  time_ = when;
  timer_ = loop_.call_at(when, [this] {
    time_ = Instant::max();
    task_();
  });
}

}  // namespace banyan::client

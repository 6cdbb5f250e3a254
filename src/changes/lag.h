// Lag: measures how far the target lags behind one primary, from samples of that primary's offset.
//
// Threads   None.
#pragma once

#include <algorithm>
#include <deque>

#include "base/time.h"

namespace banyan::changes {

class Lag {
 public:
  void on_source(std::int64_t offset, Instant now) {
    if (offset <= std::max(source_, delivered_)) return;
    source_ = offset;
    // The interval between samples grows with the age of the oldest one, which limits their number.
    if (samples_.empty() || now - samples_.back().at > (now - samples_.front().at) / 100)
      samples_.push_back({offset, now});
    samples_.back().offset = offset;
  }
  void on_delivered(std::int64_t offset) {
    delivered_ = offset;
    while (!samples_.empty() && samples_.front().offset <= offset) samples_.pop_front();
  }

  std::int64_t bytes() const { return std::max<std::int64_t>(source_ - delivered_, 0); }
  // Returns the age of the oldest change that the source has and the target lacks.
  Duration time(Instant now) const {
    return samples_.empty() ? Duration{} : now - samples_.front().at;
  }

 private:
  struct Sample {
    std::int64_t offset;
    Instant at;
  };

  std::deque<Sample> samples_;
  std::int64_t source_ = 0, delivered_ = 0;
};

}  // namespace banyan::changes

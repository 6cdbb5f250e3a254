// Cursor: reads the samples of a range of time in either direction, one chunk after the other.
//
// Threads   None. The samples must outlive the cursor, and must not change meanwhile.
#pragma once

#include <memory>

#include "data/time_series/samples.h"

namespace banyan::time_series {

// Both limits are included.
struct TimeRange {
  Timestamp from = 0, to = kTimestampMax;
};

class Cursor {
 public:
  Cursor(const Samples& samples, TimeRange range, bool is_reverse = false);

  // Returns the next samples, which the caller may overwrite. They are valid until the next call.
  // The result is empty only at the end.
  std::span<Sample> next();

 private:
  const Samples& samples_;
  const TimeRange range_;
  const bool is_reverse_;
  std::size_t begin_, end_;  // the chunks that are left
  std::unique_ptr<Sample[]> room_;
  std::size_t room_size_ = 0;
};

// Returns the first `count` samples of the range that are not NaN, or fewer.
std::vector<Sample> first_numbers(const Samples& samples, TimeRange range, bool is_reverse,
                                  std::size_t count);

}  // namespace banyan::time_series

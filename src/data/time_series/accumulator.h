// Accumulator: what an aggregator has gathered of the samples of one bucket. Queries, compaction
// rules and the reducers of groups all use it.
//
// Vocabulary   A *bucket* is one of the equal periods into which time is divided. A sample *counts*
//              unless it is NaN; for COUNTNAN only NaN counts, and for COUNTALL everything does.
// Invariants   Only the members that its aggregator needs have a meaning. A rule saves just those.
// Threads      None; a value. The results are the same on all processors.
#pragma once

#include <optional>
#include <span>

#include "config/time_series.h"
#include "data/time_series/chunk.h"

namespace banyan::time_series {

using config::Aggregator;

struct Bucket {
  Timestamp start;    // 0 if the period begins before that
  std::uint64_t end;  // the first time after it

  static Bucket of(Timestamp time, std::int64_t duration, std::int64_t alignment);
  bool ends_after(Timestamp time) const { return static_cast<std::uint64_t>(time) < end; }
  bool contains(Timestamp time) const { return time >= start && ends_after(time); }
  Timestamp last_time() const;
};

// Returns the value at `time` on the line through two samples.
double interpolate(Sample earlier, Sample later, std::uint64_t time);

struct Accumulator {
  Aggregator aggregator = Aggregator::min;
  bool is_mean = false;  // AVG: the sum would overflow, so `sum` holds the mean instead
  // Variances: the sums are those of the distances from `first`, in which no digits cancel.
  bool is_shifted = false;
  bool has_neighbour = false;  // TWA: `last` begins as the last sample before the bucket
  std::uint64_t count = 0;     // of the samples that count
  double sum = 0;              // for TWA, the area under the line through the samples
  double squares = 0, low = 0, high = 0, first = 0;
  Sample last = {};
  std::uint64_t since = 0;  // TWA: where the area begins

  // The samples come in order, which may be that of a reverse query.
  void add(std::span<const Sample> samples);
  void add(Sample sample) { add({&sample, 1}); }
  // TWA: these two functions extend the area to the edges of the bucket. Each takes the nearest
  // sample beyond that edge.
  void begin_at(std::uint64_t edge, Sample neighbour);
  double result_until(std::uint64_t edge, Sample neighbour) const;

  // Requires: count > 0.
  double result() const;
  // Whether a late sample can simply be added.
  bool ignores_order() const;
  // Puts a value in the place of another that was added, and is not the first sample. Returns
  // false, and changes nothing, if the result cannot be known without the samples.
  bool try_correct(std::optional<double> old, double value);
  // Whether the digits of a variance have cancelled, so that shifted sums would be more precise.
  bool is_imprecise() const;
};

constexpr bool is_count(Aggregator it) {
  return it == Aggregator::count || it == Aggregator::count_nan || it == Aggregator::count_all;
}
constexpr bool is_variance(Aggregator it) {
  return it >= Aggregator::std_p && it <= Aggregator::var_s;
}

}  // namespace banyan::time_series

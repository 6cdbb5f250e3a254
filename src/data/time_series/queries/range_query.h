// RangeQuery: what TS.RANGE asks of one series, and TS.MRANGE of each.
//
// Threads   None; values.
// Failure   The errors have the texts of RedisTimeSeries, which also passes over unknown words.
#pragma once

#include <vector>

#include "base/result.h"
#include "data/time_series/accumulator.h"
#include "data/time_series/cursor.h"

namespace banyan::time_series {

using Words = std::span<const Bytes>;

struct Aggregation {
  std::vector<Aggregator> aggregators = {};  // empty if the samples themselves are wanted
  std::int64_t duration = 0;
};

struct RangeQuery : Aggregation {
  TimeRange range = {};
  bool is_reverse = false, wants_latest = false, wants_empty = false;
  std::uint64_t rows_max = UINT64_MAX;
  std::vector<Timestamp> times = {};  // FILTER_BY_TS, sorted
  std::optional<std::pair<double, double>> values = {};
  std::int64_t alignment = 0;
  std::int64_t time_in_bucket = 0;  // by how much a bucket's timestamp lies after its start

  // The number of values in each row of the answer.
  std::size_t width() const { return std::max(aggregators.size(), 1UZ); }
};

[[gnu::cold]] std::unexpected<Error> refuse(Bytes text);
[[gnu::cold]] std::unexpected<Error> wrong_word_count(Bytes command);

std::optional<Timestamp> parse_timestamp(Bytes text);
Result<TimeRange> parse_time_range(Bytes from, Bytes to);
// `words` are those after AGGREGATION.
Result<Aggregation> parse_aggregation(Words words);

class RangeParser {
 public:
  // `words` are those of the whole command, and `first` is the position of its first timestamp.
  RangeParser(Words words, std::size_t first) : words_(words), first_(first) {}

  Result<> begin(RangeQuery& query) const;
  // Reads the option at this position, and returns the position after it.
  Result<std::size_t> read_option(std::size_t at, RangeQuery& query);
  Result<> end(RangeQuery& query) const;

 private:
  Result<> apply_alignment(RangeQuery& query) const;
  Result<> apply_bucket_options(RangeQuery& query) const;

  const Words words_;
  const std::size_t first_;
  // The positions of the options that depend on each other, or 0.
  std::size_t aggregation_at_ = 0, align_at_ = 0, empty_at_ = 0, bucket_time_at_ = 0;
};

// For TS.RANGE and TS.REVRANGE.
Result<RangeQuery> parse_range_query(Words words, bool is_reverse);

}  // namespace banyan::time_series

// The group of Settings about time series, and the names that it shares with their commands.
//
// Threads   None; values. The initialisers are the defaults.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/bytes.h"

namespace banyan::config {

// The numbers of these two enumerations are those of RDB files.
enum class Aggregator : std::uint8_t {
  min = 1,
  max,
  sum,
  avg,
  count,
  first,
  last,
  range,
  std_p,
  std_s,
  var_p,
  var_s,
  twa,
  count_nan,
  count_all
};
enum class DuplicatePolicy : std::uint8_t { unset, block, last, first, min, max, sum };

inline constexpr Bytes kAggregatorNames[] = {
    "",      "min",   "max",   "sum",   "avg",   "count", "first",    "last",
    "range", "std.p", "std.s", "var.p", "var.s", "twa",   "countnan", "countall"};
inline constexpr Bytes kDuplicatePolicyNames[] = {"",    "block", "last", "first",
                                                  "min", "max",   "sum"};

constexpr Bytes name_of(Aggregator it) { return kAggregatorNames[static_cast<std::size_t>(it)]; }
constexpr Bytes name_of(DuplicatePolicy it) {
  return kDuplicatePolicyNames[static_cast<std::size_t>(it)];
}
std::optional<Aggregator> parse_aggregator(Bytes name);
std::optional<DuplicatePolicy> parse_duplicate_policy(Bytes name);

inline constexpr std::int64_t kChunkBytesMin = 48, kChunkBytesMax = 1 << 20;

// All times are in milliseconds.
struct SeriesOptions {
  std::int64_t retention = 0;  // 0 keeps all samples
  // With the policy `last`, a sample that is this close to the newest one is not stored.
  std::int64_t ignored_interval = 0;
  double ignored_difference = 0;
  std::uint32_t chunk_bytes = 4096;
  DuplicatePolicy on_duplicate = DuplicatePolicy::block;
  bool is_uncompressed = false;
  friend bool operator==(const SeriesOptions&, const SeriesOptions&) = default;
};

// One item of ts-compaction-policy.
struct CompactionPolicy {
  Aggregator aggregator = Aggregator::min;
  std::int64_t duration = 0, retention = 0, alignment = 0;
  friend bool operator==(const CompactionPolicy&, const CompactionPolicy&) = default;
};

struct TimeSeries {
  SeriesOptions defaults;
  std::vector<CompactionPolicy> compactions;
  int threads = 3, protocol = 0;  // these have no effect
  friend bool operator==(const TimeSeries&, const TimeSeries&) = default;
};

}  // namespace banyan::config

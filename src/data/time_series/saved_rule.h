// A compaction rule with its open bucket, as RedisTimeSeries saves it.
//
// Threads   None.
// Failure   load_rule() checks every figure.
#pragma once

#include "data/time_series/series.h"

namespace banyan::time_series {

// The first version of the saved form that has each feature.
inline constexpr std::uint64_t kWithEncoding = 1, kWithChunks = 2, kWithPolicy = 3,
                               kWithOverflow = 4, kWithAlignment = 6, kWithoutFlagOfSums = 7,
                               kWithIgnore = 8, kWithNan = 9;

bool needs_nan_version(const Rule& rule);
void save_rule(encodings::FigureWriter& out, const Rule& rule, std::uint64_t version);
Result<Rule> load_rule(encodings::FigureReader& in, std::uint64_t version);

}  // namespace banyan::time_series

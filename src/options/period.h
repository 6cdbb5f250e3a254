// Periods of time, as options and descriptions write them.
//
// Threads   None; pure functions.
#pragma once

#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::options {

// Reads "14d", "1h30m" or "15 minutes", and returns milliseconds.
Result<std::int64_t> parse_period(Bytes text);
// The same for a period after which data are removed. Other backup programs read m as months, so
// this refuses that unit unless it follows hours or precedes seconds.
Result<std::int64_t> parse_retention(Bytes text);
// Replaces each m that parse_retention() refuses by `unit`, which is "min" or "mo".
std::string with_clear_units(Bytes text, Bytes unit);
std::string exact_period_text(std::int64_t ms);  // "90 minutes"

}  // namespace banyan::options

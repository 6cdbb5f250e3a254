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
std::string exact_period_text(std::int64_t ms);  // "90 minutes"

}  // namespace banyan::options

// Times, periods and sizes as the backup programs read and show them.
//
// Threads   Any. A time without a zone is read in the local time zone.
#pragma once

#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "base/time.h"
#include "options/period.h"

namespace banyan::backup {

std::string time_text(UnixMs time);          // "2026-12-30T13:40:41.250Z"
std::string compact_time_text(UnixMs time);  // "20261230T134041Z"
std::string period_text(std::int64_t ms);    // "12 s", "5 min", "30 h" or "14 days"
std::string size_text(std::uint64_t bytes);  // "1.5 GB"

using options::exact_period_text;
using options::parse_period;
// Reads a date and a time of ISO 8601, seconds since 1970, or a period that is followed by " ago".
Result<UnixMs> parse_time(Bytes text, UnixMs now);

}  // namespace banyan::backup

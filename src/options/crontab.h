// The five fields of a line of crontab, such as "0 3 * * *".
//
// Threads   None; a pure function.
// Failure   The text is malformed, or names no day that exists. The error says which.
#pragma once

#include <array>
#include <bitset>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::options {

struct Crontab {
  std::array<std::bitset<60>, 5> allowed{};  // minutes, hours, days, months and days of the week
  bool takes_either_day = false;  // both fields of days are restricted, and one must match
};

Result<Crontab> parse_crontab(Bytes text);

}  // namespace banyan::options

// Schedule: the times of a line of crontab, such as "0 3 * * *", in the local time zone.
//
// Threads   None; a value.
#pragma once

#include <ctime>
#include <optional>

#include "base/bytes.h"
#include "base/result.h"
#include "base/time.h"
#include "options/crontab.h"

namespace banyan::backup {

class Schedule {
 public:
  // Fails if the text is malformed, or names no day that exists.
  static Result<Schedule> parse(Bytes text);

  // Returns the first time after `time`.
  UnixMs next_after(UnixMs time) const { return search(time).value_or(INT64_MAX); }

 private:
  std::optional<UnixMs> search(UnixMs after) const;
  bool has(std::size_t field, int value) const {
    return line_.allowed.at(field)[static_cast<std::size_t>(value)];
  }
  bool has_day(const std::tm& at) const;
  bool has_minute(std::time_t time, const std::tm& local) const;

  options::Crontab line_;
};

}  // namespace banyan::backup

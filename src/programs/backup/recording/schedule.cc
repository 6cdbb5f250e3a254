#include "programs/backup/recording/schedule.h"

#include <algorithm>
#include <ctime>

namespace banyan::backup {

Result<Schedule> Schedule::parse(Bytes text) {
  Schedule schedule;
  TRY(schedule.line_, options::parse_crontab(text));
  return schedule;
}

bool Schedule::has_day(const std::tm& at) const {
  return has(3, at.tm_mon + 1) &&
         (line_.takes_either_day ? has(2, at.tm_mday) || has(4, at.tm_wday)
                                 : has(2, at.tm_mday) && has(4, at.tm_wday));
}

// When the clocks go forward, the first minute after the change stands for those that are skipped.
bool Schedule::has_minute(std::time_t time, const std::tm& local) const {
  const std::time_t minute_before = time - 60;
  std::tm at{};
  ::localtime_r(&minute_before, &at);
  for (std::time_t shown = time + std::min(at.tm_gmtoff, local.tm_gmtoff);
       shown <= time + local.tm_gmtoff; shown += 60) {
    ::gmtime_r(&shown, &at);
    if (has_day(at) && has(1, at.tm_hour) && has(0, at.tm_min)) return true;
  }
  return false;
}

// The search covers the longest distance between two equal days of a leap year.
std::optional<UnixMs> Schedule::search(UnixMs after) const {
  constexpr std::time_t kSearchedSeconds = std::time_t{29} * 366 * 86400;
  const std::time_t first = (after / 60'000 + 1) * 60;
  for (std::time_t time = first; time < first + kSearchedSeconds;) {
    std::tm at{};
    ::localtime_r(&time, &at);
    if (has_minute(time, at)) return time * 1000;
    const bool is_day = has_day(at), is_hour = is_day && has(1, at.tm_hour);
    const int hours = is_day ? 0 : std::max(21 - at.tm_hour, 0);  // a day may be shorter
    time += is_hour ? 60 : 3600 * hours + 60 * (60 - at.tm_min);
  }
  return std::nullopt;
}

}  // namespace banyan::backup

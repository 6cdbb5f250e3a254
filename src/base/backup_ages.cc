#include "base/backup_ages.h"

#include <fmt/core.h>

#include "base/number.h"

namespace banyan {

std::string BackupAges::info_lines(std::int64_t later_s) const {
  return fmt::format(
      "backup_age_seconds:{}\r\nbackup_age_max_seconds:{}\r\nbackup_log_age_seconds:{}\r\n",
      base_age_s + later_s, base_age_max_s, log_age_s + later_s);
}

void BackupAges::take_info_field(Bytes name, Bytes value) {
  if (name == "backup_age_seconds") base_age_s = parse_int(value).value_or(0);
  if (name == "backup_age_max_seconds") base_age_max_s = parse_int(value).value_or(0);
  if (name == "backup_log_age_seconds") log_age_s = parse_int(value).value_or(0);
}

std::vector<std::string> BackupAges::warnings() const {
  constexpr std::int64_t kLogAgeMaxS = 120;
  std::vector<std::string> all;
  if (log_age_s >= kLogAgeMaxS)
    all.push_back(
        fmt::format("the writes of the last {} minutes have not been backed up", log_age_s / 60));
  if (base_age_s > base_age_max_s)
    all.push_back(fmt::format("no full backup has been verified for {} hours", base_age_s / 3600));
  return all;
}

}  // namespace banyan

// BackupAges: how old the backups of a server are. `banyan backup run` reports them to the primary,
// which shows them in INFO, so that the doctor and the dashboard need no access to the backups.
//
// Threads   None; a value.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace banyan {

// The time that is allowed for taking and verifying a scheduled backup.
inline constexpr std::int64_t kBackupGraceMs = std::int64_t{2} * 3600 * 1000;

struct BackupAges {
  std::int64_t base_age_s = 0;      // of the last verified backup
  std::int64_t base_age_max_s = 0;  // at which the next one is overdue
  std::int64_t log_age_s = 0;       // of the last time that can be restored

  // Until the first backup is verified, the ages count from the start of the program, and the
  // allowed age has no period of the schedule in it.
  bool has_verified_backup() const { return base_age_max_s > kBackupGraceMs / 1000; }
  // Returns the lines of INFO, `later_s` seconds after the report.
  std::string info_lines(std::int64_t later_s) const;
  // Takes the field if it is one of those lines.
  void take_info_field(Bytes name, Bytes value);
  // Returns a clause for each age that is too high.
  std::vector<std::string> warnings() const;
};

}  // namespace banyan

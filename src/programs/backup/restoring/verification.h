// Verification: reads backups and their log as a restore would, and judges each backup. It decodes
// every key and parses every command, but it runs none of the commands, so it needs little memory.
//
// Threads   Any. The calls block.
// Failure   An error means that the verification could not be completed, for example because the
//           destination is out of reach. Damage is not an error; it is reported in the result.
#pragma once

#include "programs/backup/store/repository.h"

namespace banyan::backup {

struct Verdict {
  std::set<std::string> damage{};
  // Types and commands that are stored intact, but that Banyan lacks and so cannot restore.
  std::set<std::string> foreign{};
  std::map<UnixMs, Mark> marks{};  // of each backup that was read
  std::set<std::string> damaged_segments{};
  std::size_t segments = 0;
};

// Reads the bases of one backup, and the segments up to its first point.
Result<Verdict> verify_backup(const Repository& repository, const Catalog& catalog,
                              const Backup& backup);
Result<Verdict> verify_all(const Repository& repository, Catalog catalog);

// Restores the last point of a backup, and discards the keys. Unlike the functions above, it runs
// the commands, and returns any failure as an error.
Result<> rehearse_restore(const Repository& repository, const Catalog& catalog,
                          const Backup& backup, const std::string& temporary_directory);

}  // namespace banyan::backup

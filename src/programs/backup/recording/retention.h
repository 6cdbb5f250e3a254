// Retention: removes the backups that are no longer wanted, and objects that no backup needs.
//
// Invariants   It keeps the last verified backup, all later ones, and all that these need. A backup
//              is marked as expired before any of its objects is removed.
// Threads      Any. apply_retention() blocks, and only the writer of the destination calls it.
#pragma once

#include "programs/backup/store/repository.h"

namespace banyan::backup {

struct RetentionRule {
  // The times from this one on must remain restorable. Without it, no backup expires.
  std::optional<UnixMs> keeps_from{};
  // The writer has begun the bases up to this one, and may still describe those `in_use`.
  BaseNumber last_base{};
  std::set<std::string> in_use{};
};

struct Removals {
  std::vector<UnixMs> backups{};
  std::vector<std::string> objects{};  // other than descriptions and marks
};

Removals choose_removals(const Catalog& catalog, const RetentionRule& rule);
Result<> apply_retention(const Repository& repository, const Catalog& catalog,
                         const RetentionRule& rule);

}  // namespace banyan::backup

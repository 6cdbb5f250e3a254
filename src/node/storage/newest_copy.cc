#include "node/storage/newest_copy.h"

namespace banyan::node {

namespace {

constexpr UnixMs kSecond = 1000;

Newer newer_by_age(const CopyAges& ages, bool are_related) {
  if (ages.had_aof == true) return Newer::append_only_file;
  if (!ages.snapshot_cut) return Newer::unknown;
  // If there was no append-only file at the cut, that file is entirely older or entirely newer.
  if (ages.had_aof && ages.base_cut) {
    if (*ages.base_cut >= *ages.snapshot_cut) return Newer::append_only_file;
    // The exception is a snapshot that a version before 0.3 saved while it replayed that file.
    const bool may_be_partial = !are_related && ages.aof_written > *ages.snapshot_cut - kSecond;
    return may_be_partial ? Newer::unknown : Newer::snapshot;
  }
  if (!ages.aof_written) return Newer::unknown;
  if (*ages.aof_written < *ages.snapshot_cut) return Newer::snapshot;
  if (ages.is_cut_exact || *ages.aof_written >= *ages.snapshot_cut + kSecond)
    return Newer::append_only_file;
  return Newer::unknown;
}

}  // namespace

bool CopyHistories::aof_has_all() const {
  return is_aof_whole && snapshot && aof && quorum::has_all_of(*aof, *snapshot);
}

// The snapshot must reach the very end of the append-only file. To have all its writes is not
// enough, because a full synchronisation may have dropped the snapshot's later writes.
Newer newer_copy(const CopyAges& ages, const CopyHistories& histories) {
  if (!histories.snapshot || !histories.aof) return newer_by_age(ages, false);
  if (quorum::has_all_of(*histories.snapshot, *histories.aof))
    return histories.aof_has_all() ? Newer::neither : Newer::snapshot;
  const quorum::Relation relation = quorum::compare(*histories.aof, *histories.snapshot);
  if (relation == quorum::Relation::contains) return Newer::append_only_file;
  return newer_by_age(ages, relation == quorum::Relation::diverged);
}

bool is_restored_backup(const CopyAges& ages) {
  return ages.snapshot_written && ages.aof_written && *ages.snapshot_written > *ages.aof_written;
}

}  // namespace banyan::node

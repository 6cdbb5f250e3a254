// Lineage: what a replication id says about the group that its history belongs to.
//
// The lineage is part of the id. It is therefore in every file, in every answer to PSYNC and in
// INFO, and servers that know nothing of it pass it on. An id has one of two layouts:
//
//   14 random digits, the mark e90c0002, 12 digits of the group, 6 digits of the term
//   the mark e90c0001, 12 digits of the epoch, the mark 90c001, 8 of the voters' group, 6 random
//
// Vocabulary   A server that starts without a history founds a *group*, and every server that
//              copies it joins that group. The *term* counts promotions; a restart changes neither
//              the group nor the term. An id without the mark, such as one from Redis, forms a
//              group of its own, which is named by the last 12 characters of the id. The second
//              layout is used by protocols/quorum_mode.
// Threads      None; values and pure functions.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"

namespace banyan::quorum {

struct Lineage {
  std::string group;
  std::uint32_t term = 0;
  bool is_marked = false;

  static Lineage of(Bytes replid);
  // The lineage of the history that a promotion begins.
  Lineage promoted() const;
  // Writes this lineage into `random`, which may be any replication id.
  std::string mark(std::string random) const;
};

// The epoch of the leader that began this history; 0 unless voters have agreed on it.
std::uint64_t epoch_of(Bytes replid);
std::string with_epoch(std::string random, std::uint64_t epoch);
// Writes the id of a group of voters into `replid`, which must have an epoch.
std::string with_voters(std::string replid, Bytes group);
// Whether the id names a group of voters other than `group`. It is false if the id names none.
bool is_of_other_voters(Bytes replid, Bytes group);

}  // namespace banyan::quorum

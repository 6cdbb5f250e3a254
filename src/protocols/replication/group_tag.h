// The group of voters (protocols/quorum_mode) that a history belongs to, as its replication id
// names it behind the epoch. So snapshots and append-only files name it, too, in a form that every
// server reads.
//
// Threads   None; pure functions.
#pragma once

#include <string>

#include "base/check.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

// Versions before groups have random digits here: the mark tells them apart.
inline constexpr Bytes kGroupMark = "90c001";
inline constexpr std::size_t kGroupMarkAt = 20, kGroupSize = 8;

// `replid` has an epoch.
inline std::string with_group(std::string replid, Bytes group) {
  CHECK(is_replid(replid) && group.size() == kGroupSize);
  return replid.replace(kGroupMarkAt, kGroupMark.size() + kGroupSize,
                        std::string(kGroupMark).append(group));
}

// False if the id names no group.
inline bool is_of_other_group(Bytes replid, Bytes group) {
  return replid.size() == kReplidSize && replid.substr(kGroupMarkAt).starts_with(kGroupMark) &&
         replid.substr(kGroupMarkAt + kGroupMark.size(), kGroupSize) != group &&
         epoch_of(replid) > 0;
}

}  // namespace banyan::replication

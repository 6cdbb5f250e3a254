// The world "indexes": whole servers answer queries while their keys and their roles change.
//
// Goal     Every answer equals a scan of the data, or is an error. The definition is never lost, a
//          user without rights to the keys gets no answer, and an index without keys is empty.
// Method   One client writes, queries and scans, in a group, a cluster or two active sites.
//          Meanwhile servers restart, reload, evict and change roles, links are cut, slots move in
//          both ways, and a shard joins. Where the query and the scan fit into one transaction,
//          they must agree exactly. In a cluster, the keys are scanned before and after the query,
//          and those count that have not changed in between.
// Threads  None.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace banyan::sim {

struct SearchReport {
  std::uint64_t event_hash = 0;
  std::uint64_t answers = 0, hits = 0, errors = 0, moved_slots = 0;
};

Result<SearchReport> run_indexes_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim

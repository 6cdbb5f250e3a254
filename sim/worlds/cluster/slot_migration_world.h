// The slot migration world: the core of the source moves slots to a target, which has a replica,
// while clients write, connections break, and nodes freeze or restart.
//
// Goal      When the slots are granted, the target has every write, and so has a replica of it if
//           there is one. Both sides never have different data at the same place in the log.
//           Writers are never held up for long. And without faults the slots arrive.
// Threads   None.
#pragma once

#include "base/result.h"

namespace banyan::sim {

struct SlotMigrationReport {
  std::uint64_t event_hash = 0;
  std::uint64_t grants = 0, successes = 0, failures = 0;
};

Result<SlotMigrationReport> run_slot_migration_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim

// The key migration world: the core of MIGRATE moves keys to another server, while clients write
// and delete them, over a bad network and against a target that refuses some of them.
//
// Goal      A client that looks where the cluster sends it always finds the last value of a key: at
//           the source while the key exists or is being moved, then at the target. And without
//           faults all keys arrive.
// Threads   None.
#pragma once

#include "base/result.h"

namespace banyan::sim {

struct KeyMigrationReport {
  std::uint64_t event_hash = 0;
  std::uint64_t moved = 0, failed = 0, resent = 0;  // keys; migrations; keys that changed meanwhile
};

Result<KeyMigrationReport> run_key_migration_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim

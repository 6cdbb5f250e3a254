// What a changed file means for a running proxy: which pools go on, and which listeners.
//
// Vocabulary   A pool *continues* the one that had its name; or, if no pool has that name now, the
//              one that had its address. Its clients are then clients of the new one.
//              A listener is kept for the pool that has its address now, whichever had it before.
// Invariants   No pool is continued twice, and no listener kept twice.
// Threads      A pure function.
// Failure      None.
#pragma once

#include <optional>
#include <vector>

#include "proxy_settings/settings.h"

namespace banyan::proxy {

struct Reload {
  // Numbers of old pools.
  struct Step {
    std::optional<std::size_t> continues = {};  // none: the pool is new
    std::optional<std::size_t> listener = {};   // none: it has to listen first
    bool keeps_servers = false;                 // connections to them go on, too
    bool is_equal = false;                      // nothing at all has changed
  };
  std::vector<Step> steps;         // for each new pool
  std::vector<std::size_t> ended;  // old pools that no new one continues: their clients leave
  bool needs_restart = false;      // for the number of workers; the rest can be had without

  bool changes_nothing() const;
};

Reload plan_reload(const Settings& before, const Settings& after);

}  // namespace banyan::proxy

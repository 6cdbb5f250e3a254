// Compares the settings before and after a reload, and decides which pools and listeners are kept.
//
// Vocabulary   A new pool *continues* the old pool with the same name. If there is none, it
//              continues the old pool with the same address, unless that pool's name is still in
//              use. The clients of the old pool become clients of the new one.
//              A listener is kept for the new pool that has its address, whichever pool had it
//              before.
// Invariants   No pool is continued twice, and no listener is kept twice.
// Threads      A pure function.
// Failure      None.
#pragma once

#include <optional>
#include <vector>

#include "proxy_settings/settings.h"

namespace banyan::proxy {

struct Reload {
  // What one new pool takes over. The numbers are indexes of old pools.
  struct Step {
    std::optional<std::size_t> continues = {};  // empty if the pool is new
    std::optional<std::size_t> listener = {};   // empty if a listener must be opened
    bool keeps_servers = false;                 // the server connections are kept too
    bool is_equal = false;                      // nothing at all has changed
  };
  std::vector<Step> steps;  // one for each new pool
  // Old pools that no new one continues; their clients are disconnected.
  std::vector<std::size_t> ended;
  // The number of workers has changed; all other changes apply without a restart.
  bool needs_restart = false;

  bool changes_nothing() const;
};

Reload plan_reload(const Settings& before, const Settings& after);

}  // namespace banyan::proxy

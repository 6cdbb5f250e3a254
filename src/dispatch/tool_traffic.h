// ToolTraffic: the share of tools (base/tools.h) in the commands and key lookups of one worker.
//
// Vocabulary   A *run* is one call of Dispatcher::run() for the connection of a tool.
// Invariants   Commands are not examined one by one, which would slow applications down. Whatever
//              the worker counts between begin() and end() is the tool's. The figures are exact
//              during a run too, because INFO can come between two commands of another worker.
// Threads      Those of WorkerStats.
#pragma once

#include <optional>
#include <vector>

#include "commands/context.h"
#include "commands/registry.h"
#include "dispatch/stats.h"

namespace banyan::dispatch {

class ToolTraffic {
 public:
  struct Share {
    std::uint64_t commands = 0, hits = 0, misses = 0;
  };

  ToolTraffic(const commands::Registry& registry, const WorkerStats& stats,
              const commands::KeyCounters& keys);

  void begin();  // does nothing during a run
  void end();    // does nothing outside a run
  // A command that a tool sent to the primary has been applied.
  void count_replicated() { ++ended_.commands; }

  Share share() const;
  // Call this after the worker's statistics have been reset.
  void reset();

 private:
  std::uint64_t housekeeping_calls() const;
  Share without_housekeeping() const;  // all that the worker has counted
  Share of_runs() const;

  const WorkerStats& stats_;
  const commands::KeyCounters& keys_;
  std::vector<std::uint32_t> housekeeping_ids_;
  Share ended_;                      // of the runs that have ended, without housekeeping
  std::optional<Share> before_run_;  // without_housekeeping() when the present run began
};

}  // namespace banyan::dispatch

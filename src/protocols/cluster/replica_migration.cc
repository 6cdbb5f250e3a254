#include "protocols/cluster/replica_migration.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocols/cluster/claims.h"

namespace banyan::cluster {
namespace {

// The working replicas of each primary that owns slots.
std::map<NodeId, std::vector<NodeId>> working_replicas(const State& state) {
  std::map<NodeId, std::vector<NodeId>> result;
  for (const auto& [id, node] : state.nodes)
    if (node.is_voter() && !node.has(kFailed)) result[id];
  for (const auto& [id, node] : state.nodes) {
    const auto primary = result.find(node.primary);
    if (primary != result.end() && (node.is_working() || id == state.id))
      primary->second.push_back(id);
  }
  return result;
}

}  // namespace

void migrate_replica(Step& step) {
  State& state = step.state;
  const Node& me = state.self();
  if (me.is_primary() || state.settings.stays_in_shard) return;
  const auto replicas = working_replicas(state);
  Node* orphan = nullptr;
  std::size_t most = 0;
  for (const auto& [id, its] : replicas) {
    Node& primary = state.nodes.at(id);
    most = std::max(most, its.size());
    if (!its.empty() || !primary.has(kMigrateTo)) {
      primary.orphaned_since.reset();
      continue;
    }
    if (!primary.orphaned_since) primary.orphaned_since = step.now;
    if (!orphan && step.now - *primary.orphaned_since > kOrphaned) orphan = &primary;
  }
  const auto mine = replicas.find(me.primary);
  if (!orphan || !state.is_ok || !state.settings.migrates_replicas || mine == replicas.end())
    return;
  // This replica may have to take over soon.
  if (state.handover.until || !state.my_primary()->is_working()) return;
  if (mine->second.size() < std::max<std::size_t>(most, 2) ||
      mine->second.size() <= state.settings.migration_barrier)
    return;
  for (const auto& [id, its] : replicas)
    if (its.size() == most && std::ranges::min(its) < state.id) return;
  step.log(Level::notice, fmt::format("Migrating to orphaned master {}", orphan->id.text()));
  follow(*orphan, step);
}

}  // namespace banyan::cluster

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

// Notes since when each primary has been without a working replica, and returns the first for which
// that has lasted long enough.
Node* find_orphan(Step& step) {
  State& state = step.state;
  std::vector<const NodeId*> followed;
  for (const auto& [id, node] : state.nodes)
    if (!node.primary.is_none() && (node.is_working() || id == state.id))
      followed.push_back(&node.primary);
  const auto value_of = [](const NodeId* id) -> const NodeId& { return *id; };
  std::ranges::sort(followed, {}, value_of);
  Node* orphan = nullptr;
  for (auto& [id, primary] : state.nodes) {
    if (!primary.is_voter() || primary.has(kFailed)) continue;
    if (!primary.has(kMigrateTo) || std::ranges::binary_search(followed, id, {}, value_of)) {
      primary.orphaned_since.reset();
      continue;
    }
    if (!primary.orphaned_since) primary.orphaned_since = step.now;
    if (!orphan && step.now - *primary.orphaned_since > kOrphaned) orphan = &primary;
  }
  return orphan;
}

}  // namespace

void migrate_replica(Step& step) {
  State& state = step.state;
  const Node& me = state.self();
  if (me.is_primary() || state.settings.stays_in_shard) return;
  Node* const orphan = find_orphan(step);
  if (!orphan || !state.is_ok || !state.settings.migrates_replicas) return;
  const auto replicas = working_replicas(state);
  std::size_t most = 0;
  for (const auto& [id, its] : replicas) most = std::max(most, its.size());
  const auto mine = replicas.find(me.primary);
  if (mine == replicas.end()) return;
  // This replica may have to take over soon.
  if (state.handover.until || !state.my_primary()->is_working()) return;
  if (mine->second.size() < std::max<std::size_t>(most, 2) ||
      mine->second.size() <= state.settings.migration_barrier)
    return;
  for (const auto& [id, its] : replicas)
    if (its.size() == most && std::ranges::min(its) < state.id) return;
  step.log(Level::notice,
           fmt::format(
               "The primary {} has no working replica, so this spare replica moves to its shard.",
               orphan->label()));
  follow(*orphan, step);
}

}  // namespace banyan::cluster

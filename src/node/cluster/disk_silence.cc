#include "node/cluster/disk_silence.h"

#include <algorithm>

#include "node/storage/aof.h"

namespace banyan::node {

// If no election can succeed, silence would only take the other slots out of service, too.
bool must_fall_silent(Membership& member) {
  constexpr std::size_t kVotersMin = 3;  // for a majority without this node
  const storage::DiskWatch& disk = member.node().aof().core().disk();
  if (disk.state() == storage::DiskWatch::State::works) return false;
  const cluster::State& state = member.state();
  // The others count the node timeout from our last message, which may be a third of it old.
  if (disk.silence() < state.settings.node_timeout / 3 + 2 * cluster::Cluster::kTick) return false;
  const auto is_heir = [&](const auto& each) {
    return each.second.primary == state.id && !each.second.has(cluster::kNoFailover);
  };
  return state.self().is_voter() && state.voters() >= kVotersMin &&
         member.node().policy().has_replicas && std::ranges::any_of(state.nodes, is_heir);
}

}  // namespace banyan::node

#include "node/cluster/disk_silence.h"

#include <algorithm>

#include "node/storage/aof.h"

namespace banyan::node {

// The node falls silent only if an election can succeed. Otherwise its silence would only take the
// other slots out of service as well.
bool must_fall_silent(Membership& member) {
  constexpr std::size_t kVotersMin = 3;  // for a majority without this node
  const storage::DiskWatch& disk = member.node().aof().core().disk();
  if (disk.state() == storage::DiskWatch::State::works) return false;
  const cluster::State& state = member.state();
  // The other nodes count the node timeout from our last message, which may already be a third of
  // that timeout old.
  if (disk.silence() < state.settings.node_timeout / 3 + 2 * cluster::Cluster::kTick) return false;
  const auto is_heir = [&](const auto& each) {
    return each.second.primary == state.id && !each.second.has(cluster::kNoFailover);
  };
  return state.self().is_voter() && state.voters() >= kVotersMin &&
         member.node().policy().has_replicas && std::ranges::any_of(state.nodes, is_heir);
}

}  // namespace banyan::node

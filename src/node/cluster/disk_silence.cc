#include "node/cluster/disk_silence.h"

#include <algorithm>

#include "node/disk/data_disk.h"
#include "node/storage/aof.h"

namespace banyan::node {

// The node falls silent only if an election can succeed. Otherwise its silence would only take the
// other slots out of service as well.
bool must_fall_silent(Membership& member) {
  constexpr std::size_t kVotersMin = 3;  // for a majority without this node
  const cluster::State& state = member.state();
  // The other nodes count the node timeout from our last message, which may already be a third of
  // that timeout old.
  const auto is_silent = [&](const storage::DiskWatch& disk) {
    return disk.state() != storage::DiskWatch::State::works &&
           disk.silence() >= state.settings.node_timeout / 3 + 2 * cluster::Cluster::kTick;
  };
  const DiskHealth& cold = member.node().data_disk().health();
  if (!is_silent(member.node().aof().core().disk()) && !is_silent(cold.watch()) &&
      !cold.has_damage())
    return false;
  const auto is_heir = [&](const auto& each) {
    return each.second.primary == state.id && !each.second.has(cluster::kNoFailover);
  };
  return state.self().is_voter() && state.voters() >= kVotersMin &&
         member.node().policy().has_replicas && std::ranges::any_of(state.nodes, is_heir);
}

}  // namespace banyan::node

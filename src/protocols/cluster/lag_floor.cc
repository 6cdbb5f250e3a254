#include "protocols/cluster/lag_floor.h"

#include <algorithm>

#include "protocols/cluster/links.h"
#include "protocols/quorum/lag_floor.h"

namespace banyan::cluster {
namespace {

// A new primary has no floor until a replica has caught up with it. Offsets continue across a
// failover, so that of its predecessor holds meanwhile.
const quorum::Position* find_floor(const Node& primary, const State& state) {
  if (primary.floor) return &*primary.floor;
  for (const NodeId& id : primary.predecessors)
    if (const Node* const old = state.find(id); old != nullptr && old->floor) return &*old->floor;
  return nullptr;
}

std::uint64_t floor_of(const Node& primary, const State& state) {
  const quorum::Position* const floor = find_floor(primary, state);
  return floor == nullptr ? 0 : static_cast<std::uint64_t>(floor->offset);
}

// A replica that has not heard its primary since its own start judges by the other shards.
bool is_bounded(const Node& primary, const State& state) {
  if (primary.has_bound) return *primary.has_bound;
  return std::ranges::any_of(
      state.nodes, [](const auto& each) { return each.second.has_bound.value_or(false); });
}

bool has_lost_memory(const Node& replica) {
  return replica.offset == 0 || (replica.copy && replica.copy->age_s >= kNeverHeard / 1s);
}

// The primary has restarted with less data, and each replica has told us since then that it is
// below the floor too.
bool is_lost_everywhere(std::uint64_t floor, const Node& primary, const State& state) {
  return primary.behind_since && std::ranges::all_of(state.nodes, [&](const auto& each) {
           const Node& node = each.second;
           if (node.primary != primary.id) return true;
           if (node.id == state.id) return state.data.offset < floor;
           return node.heard_at > *primary.behind_since && node.offset < floor;
         });
}

}  // namespace

void tell_floor(Step& step) {
  State& state = step.state;
  const std::optional<LagSeen>& lag = state.data.lag;
  if (!lag || lag->floor == state.told_floor || !state.self().is_voter() ||
      step.real - state.floor_told_at < quorum::floor_pause(lag->bound))
    return;
  const auto successors = std::ranges::count_if(state.nodes, [&](const auto& each) {
    return each.second.primary == state.id && !each.second.has(kNoFailover);
  });
  // The floor of another history may be higher than any offset of this one.
  if (lag->replicas_within >= static_cast<std::size_t>(successors) &&
      lag->floor.replid == state.told_floor.replid)
    return;
  state.told_floor = lag->floor;
  state.floor_told_at = step.real;
  for (auto& [id, node] : state.nodes)
    if (id != state.id && (node.is_voter() || node.primary == state.id)) ping(node, step);
}

void on_floor(Node& sender, const Gossip& gossip, Step& step) {
  if (State& state = step.state; step.real < state.comeback_until && state.data.lag &&
                                 gossip.receivers_floor > state.data.offset)
    state.is_below_own_floor = state.awaits_replicas = true;
  // A node leaves out all extensions until it knows that we understand them.
  if (!sender.is_ours || !gossip.shard.is_none()) {
    sender.has_bound = gossip.floor.has_value();
    sender.knows_our_floor |= !sender.is_ours || gossip.receivers_floor != 0;
  }
  if (!sender.marks.is_behind) sender.behind_since.reset();
  if (!sender.is_primary()) return sender.floor.reset();
  if (sender.marks.is_behind && !sender.behind_since) {
    sender.behind_since = step.real;
    if (floor_of(sender, step.state) > 0) ping_replicas(sender, step);
  }
  if (sender.marks.is_behind || sender.marks.has_restarted || gossip.shard.is_none()) return;
  if (!gossip.floor) {
    sender.floor = quorum::Position{};
  } else if (!gossip.floor->replid.empty()) {
    // A message on one link may overtake one on the other.
    const bool is_older = sender.floor && sender.floor->replid == gossip.floor->replid &&
                          sender.floor->offset > gossip.floor->offset;
    if (!is_older) sender.floor = gossip.floor;
  }
}

bool is_below_floor(std::uint64_t offset, const Node& primary, const State& state) {
  const std::uint64_t floor = floor_of(primary, state);
  return offset < floor && !is_lost_everywhere(floor, primary, state);
}

bool knows_floor(const Node& primary, const State& state) {
  return find_floor(primary, state) != nullptr;
}

// If a replica has lost its memory, the last copy of some writes may be in the files of the
// primary.
bool may_lag(const State& state) {
  const Node& primary = *state.find(state.self().primary);
  if (!is_bounded(primary, state)) return false;
  const Instant since = primary.behind_since.value_or(state.election.asked_replicas_at);
  bool has_restarted = state.data.silence >= kNeverHeard;
  for (const auto& [id, node] : state.nodes) {
    if (id == state.id || node.primary != primary.id || node.has(kNoFailover)) continue;
    if (node.heard_at < since || node.offset > state.data.offset) return true;
    has_restarted |= has_lost_memory(node);
  }
  return has_restarted && !primary.behind_since;
}

bool doubts_own_floor(const State& state) {
  const auto witnesses = std::ranges::count_if(state.nodes, [](const auto& each) {
    return each.second.is_voter() && each.second.knows_our_floor;
  });
  const std::size_t voters = state.voters();
  return voters > 1 && static_cast<std::size_t>(witnesses) < quorum::witnesses_needed(voters);
}

}  // namespace banyan::cluster

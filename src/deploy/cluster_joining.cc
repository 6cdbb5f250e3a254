// How empty servers become a cluster, or a part of one: they meet, each shard gets a primary, and
// the slots come last, so that no write is confirmed before its shard has all its copies.
#include "deploy/cluster_view.h"
#include "deploy/losses.h"
#include "operations/slot_ranges.h"

namespace banyan::deploy {
namespace {

using operations::ClusterNode;

bool is_new_cluster(const Seen& teller) {
  return std::ranges::all_of(teller.known,
                             [](const ClusterNode& its) { return its.slots.empty(); });
}

NextStep meet(const View& view, const Seen& teller) {
  std::vector<client::Words> meetings;
  for (const Seen& member : view.members) {
    if (!member.is_wanted || !member.is_up()) continue;
    const bool is_known = node_at(teller, member.self.id) != nullptr;
    const bool knows = node_at(member, teller.self.id) != nullptr;
    if (is_known && knows) continue;
    if (!is_known && !knows && member.leads() && (owns_slots(member) || member.facts.keys > 0))
      return make_step(Step::Kind::blocked,
                       "{} has slots or keys, but is not in the cluster of {}. Stop it, empty its "
                       "data directory, and start it again.",
                       member.name, teller.name);
    meetings.push_back({"CLUSTER", "MEET", member.ip, std::to_string(member.port)});
  }
  if (meetings.empty()) return std::nullopt;
  return sending(fmt::format("Introducing new servers to {}.", teller.name),
                 {{teller.reach, std::move(meetings)}});
}

// The id of a node without a volume ends with its pod, so there is nothing to wait for, unless a
// replica is left and the other primaries are enough to elect it.
NextStep replace_ephemeral_owner(const View& view, const Seen& teller, const ClusterNode& gone) {
  const Seen* const copy =
      first_where(view, [&](const Seen& its) { return its.self.primary_id == gone.id; });
  if (copy == nullptr) return forgetting_of(view, gone.id);
  const auto owners = std::ranges::count_if(
      teller.known, [](const ClusterNode& its) { return !its.slots.empty(); });
  if (std::ssize(members_where(view, owns_slots)) > owners / 2) return std::nullopt;
  return sending(fmt::format("Making {} replace its lost primary.", copy->name),
                 {{copy->reach, {{"CLUSTER", "FAILOVER", "TAKEOVER"}}}});
}

// A primary that is gone is replaced by the cluster's own election.
NextStep wait_for_owners(const View& view, const Seen& teller) {
  for (const ClusterNode& node : teller.known) {
    if (node.slots.empty() || member_by_id(view, node.id) != nullptr) continue;
    if (NextStep step = wait_for_absent(view)) return step;
    if (view.description.is_ephemeral && std::ranges::all_of(view.members, &Seen::is_up))
      if (NextStep step = replace_ephemeral_owner(view, teller, node)) return step;
    if (!is_lost(view, node))
      return make_step(Step::Kind::wait,
                       "Waiting for a replica to replace the primary {} at {}. If the majority of "
                       "its shard is lost, send CLUSTER FAILOVER TAKEOVER to a remaining replica.",
                       node.id, node.address);
    if (view.description.allows_eviction) return forgetting_of(view, node.id);
    return make_step(
        Step::Kind::blocked,
        "No copy is left of the slots of the node {} at {}. Bring one back, or continue "
        "without their keys with {}.",
        node.id, node.address, consent_of(view));
  }
  return std::nullopt;
}

std::vector<const Seen*> servers_of_shard(const View& view, int shard) {
  return members_where(view, [&](const Seen& its) { return its.is_up() && its.shard == shard; });
}

NextStep form_shard(const View& view, int shard) {
  const Seen* const primary = primary_of_shard(view, shard);
  if (primary == nullptr) return std::nullopt;
  // A server that is unreachable may be the leader.
  if (!owns_slots(*primary) && wait_for_absent(view)) return std::nullopt;
  for (const Seen* server : servers_of_shard(view, shard)) {
    const Seen* const followed = member_by_id(view, server->self.primary_id);
    const ClusterNode* const known = node_at(*server, primary->self.id);
    if (server == primary || !server->is_wanted || known == nullptr || !known->primary_id.empty() ||
        (followed != nullptr && followed->shard == shard &&
         (followed == primary || !followed->leads())))
      continue;
    if (!server->leads() && followed == nullptr && wait_for_absent(view)) continue;
    return sending(fmt::format("Making {} a replica of {}.", server->name, primary->name),
                   {{server->reach, {{"CLUSTER", "REPLICATE", primary->self.id}}}});
  }
  return std::nullopt;
}

NextStep wait_for_shard(const View& view, int shard) {
  const Seen* const primary = primary_of_shard(view, shard);
  if (primary == nullptr)
    return make_step(Step::Kind::wait, "Waiting for shard {} to have one primary.", shard);
  for (const Seen* server : servers_of_shard(view, shard)) {
    if (server == primary || !server->is_wanted) continue;
    if (NextStep step = wait_for_copy(*server, *primary)) return step;
    if (server->self.primary_id != primary->self.id)
      return make_step(Step::Kind::wait, "Waiting for {} to follow {}.", server->name,
                       primary->name);
    if (view.description.has_quorum &&
        (!primary->facts.voters.contains(server->self.id) || !server->facts.is_complete))
      return make_step(Step::Kind::wait, "Waiting for {} to count as a voter.", server->name);
  }
  return std::nullopt;
}

// Gossip does not spread a server that the cluster has forgotten within the last minute, so one
// that returns must be introduced to each of the others.
NextStep meet_strangers(const View& view) {
  const auto wanted = members_where(view, &Seen::is_wanted);
  std::vector<Wire::Call> calls;
  for (const Seen* member : wanted)
    if (const auto stranger = std::ranges::find_if(
            wanted, [&](const Seen* other) { return node_at(*member, other->self.id) == nullptr; });
        stranger != wanted.end())
      calls.push_back({member->reach,
                       {{"CLUSTER", "MEET", (*stranger)->ip, std::to_string((*stranger)->port)}}});
  if (calls.empty()) return std::nullopt;
  return sending("Introducing the servers to each other.", std::move(calls));
}

// Each server must be connected to every other, and know its role and its slots.
NextStep wait_for_agreement(const View& view) {
  const auto counting = members_where(
      view, [](const Seen& member) { return member.is_wanted || owns_slots(member); });
  for (const Seen* member : counting)
    for (const Seen* other : counting)
      if (const ClusterNode* const node = node_at(*member, other->self.id);
          node == nullptr || !node->is_connected || node->has_failed ||
          node->primary_id != other->self.primary_id || node->slots != other->self.slots)
        return Step{Step::Kind::wait, "Waiting for the servers to agree on their roles."};
  return std::nullopt;
}

// Each shard that has no slots gets its share of those that have no owner.
NextStep assign_slots(const View& view, const Seen& teller) {
  operations::SlotRanges owned;
  for (const ClusterNode& node : teller.known)
    owned.insert(owned.end(), node.slots.begin(), node.slots.end());
  operations::SlotRanges free = slots_outside(operations::join_slots(owned));
  if (free.empty()) return std::nullopt;
  std::vector<const Seen*> takers;
  for (int shard = 0; shard < view.description.shards; ++shard)
    if (const Seen* primary = primary_of_shard(view, shard); !owns_slots(*primary))
      takers.push_back(primary);
  if (takers.empty()) takers.push_back(primary_of_shard(view, 0));
  std::vector<Wire::Call> calls;
  for (int left = static_cast<int>(takers.size()); const Seen* taker : takers) {
    client::Words words = {"CLUSTER", "ADDSLOTSRANGE"};
    const int share = (operations::count_slots(free) + left - 1) / left;
    --left;
    for (const auto& [first, last] : operations::take_slots(free, share))
      words.insert(words.end(), {std::to_string(first), std::to_string(last)});
    if (words.size() > 2) calls.push_back({taker->reach, {std::move(words)}});
  }
  return sending("Assigning the slots.", std::move(calls));
}

}  // namespace

// A node that no majority has declared failed is only suspected, as after the loss of two shards.
bool is_lost(const View& view, const ClusterNode& owner) {
  return !owner.slots.empty() && member_by_id(view, owner.id) == nullptr &&
         (owner.has_failed || owner.is_suspected || owner.lacks_address) &&
         !wait_for_absent(view) &&
         first_where(view, [&](const Seen& its) { return its.self.primary_id == owner.id; }) ==
             nullptr;
}

// The first primaries of successive shards are on different machines.
const Seen* primary_of_shard(const View& view, int shard) {
  std::vector<const Seen*> servers = servers_of_shard(view, shard);
  if (std::ranges::count_if(servers, [](const Seen* its) { return owns_slots(*its); }) > 1)
    return nullptr;
  if (!servers.empty()) std::ranges::rotate(servers, servers.begin() + shard % std::ssize(servers));
  std::erase_if(servers, [](const Seen* server) { return !server->leads(); });
  if (servers.empty()) return nullptr;
  return std::ranges::max(servers, {}, [&](const Seen* server) {
    return std::tuple(owns_slots(*server), replicas_of(view, *server).size(), server->is_wanted);
  });
}

NextStep join_cluster(const View& view) {
  const Seen* const teller = teller_of(view);
  // A server that is unreachable may belong to a cluster that has slots.
  if (teller == nullptr || is_new_cluster(*teller))
    if (NextStep step = wait_for_absent(view)) return step;
  if (NextStep step = meet(view, *teller)) return step;
  if (NextStep step = wait_for_owners(view, *teller)) return step;
  for (int shard = 0; shard < view.description.shards; ++shard)
    if (NextStep step = form_shard(view, shard)) return step;
  if (NextStep step = wait_for_absent(view)) return step;
  if (NextStep step = meet_strangers(view)) return step;
  for (int shard = 0; shard < view.description.shards; ++shard)
    if (NextStep step = wait_for_shard(view, shard)) return step;
  if (NextStep step = wait_for_agreement(view)) return step;
  if (NextStep step = assign_slots(view, *teller)) return step;
  for (const Seen* owner : members_where(view, owns_slots))
    if (NextStep step = wait_for_writes(*owner)) return step;
  return std::nullopt;
}

}  // namespace banyan::deploy

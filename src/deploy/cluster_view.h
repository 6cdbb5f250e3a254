// Queries on the view of a cluster, which the steps and the health check share.
//
// Vocabulary   The *teller* is the member whose CLUSTER NODES stands for the cluster.
// Threads      None; pure functions. The pointers lead into the view.
#pragma once

#include <algorithm>

#include "base/slot_counts.h"
#include "deploy/shape.h"
#include "operations/slot_ranges.h"

namespace banyan::deploy {

inline bool owns_slots(const Seen& member) { return member.leads() && !member.self.slots.empty(); }

// Returns null if no member is up.
inline const Seen* teller_of(const View& view) {
  const Seen* const owner = first_where(view, owns_slots);
  if (owner != nullptr) return owner;
  const std::vector<const Seen*> up = members_where(view, &Seen::is_up);
  if (up.empty()) return nullptr;
  return std::ranges::max(up, {}, [](const Seen* member) { return member->known.size(); });
}

// Returns what `member` knows of the node with this id, or null.
inline const operations::ClusterNode* node_at(const Seen& member, const std::string& id) {
  const auto found = std::ranges::find(member.known, id, &operations::ClusterNode::id);
  return found == member.known.end() || found->is_joining ? nullptr : &*found;
}

inline const Seen* member_by_id(const View& view, const std::string& id) {
  return first_where(view,
                     [&](const Seen& member) { return member.is_up() && member.self.id == id; });
}

inline std::vector<const Seen*> replicas_of(const View& view, const Seen& primary) {
  return members_where(view, [&](const Seen& member) {
    return member.is_up() && member.self.primary_id == primary.self.id;
  });
}

inline bool is_in_wanted_shard(const View& view, const Seen& member) {
  return member.shard >= 0 && member.shard < view.description.shards;
}

inline operations::SlotRanges slots_outside(const operations::SlotRanges& slots) {
  return operations::slots_without({{0, kClusterSlots - 1}}, slots);
}

// Whether each wanted shard has slots, and no other has any.
inline bool has_wanted_owners(const View& view) {
  const std::vector<const Seen*> owners = members_where(view, owns_slots);
  return std::ssize(owners) == view.description.shards &&
         std::ranges::all_of(owners,
                             [&](const Seen* owner) { return is_in_wanted_shard(view, *owner); });
}

// Returns the server that leads the shard or is to lead it, or null if that is not clear. It may be
// a leaver, which hands its role over before it is removed.
const Seen* primary_of_shard(const View& view, int shard);
// Whether the node has slots of which no member has a copy, although all wanted members answer.
bool is_lost(const View& view, const operations::ClusterNode& owner);
// Makes all members that are up forget the node with this id.
Step forgetting_of(const View& view, const std::string& id);
// Gives the servers of a cluster their roles and slots. Returns nothing if they are settled.
NextStep join_cluster(const View& view);

}  // namespace banyan::deploy

// The sets and the members that a resource has, according to its objects.
//
// Invariants   A set never shrinks by itself: only a step of the core removes a member. A set whose
//              StatefulSet is gone keeps the members of which a pod or a claim is left.
// Threads      None; pure functions.
#pragma once

#include "deploy/view.h"
#include "programs/operator/objects.h"

namespace banyan::kubernetes {

inline std::string claim_of(Bytes member) { return "data-" + std::string(member); }

// Whether somebody has deleted the claim of the member, so that its files end with its pod.
bool is_losing_volume(const Inventory& inventory, Bytes member);
// Returns the sentences for the status while such a member has the only copy of its keys.
std::string lone_volume_warning(Bytes member);

// The number of members that the set of this name has.
int count_members(const Inventory& inventory, const std::string& set);
// The wanted sets, and the shards that are leaving. The Sentinels come last.
// Returns the number of shards that the StatefulSets and the claims show.
int count_shards(const Resource& resource, const Inventory& inventory);
std::vector<Set> find_sets(const Resource& resource, const Inventory& inventory);
// Returns a shard of which only claims are left, if the cluster misses the owner of some slots.
// Such claims are otherwise ignored, because they may be those of an earlier cluster.
std::optional<Set> find_missed_shard(const Resource& resource, const Inventory& inventory,
                                     const deploy::View& view);
// The members, with the state that their pods report.
std::vector<deploy::Member> find_members(const Resource& resource, const Inventory& inventory,
                                         const std::vector<Set>& sets);

}  // namespace banyan::kubernetes

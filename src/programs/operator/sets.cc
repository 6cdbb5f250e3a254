#include "programs/operator/sets.h"

#include <fmt/format.h>

#include "base/number.h"
#include "deploy/cluster_view.h"
#include "programs/operator/obstacles.h"

namespace banyan::kubernetes {
namespace {

int small_number_in(Bytes text) {
  constexpr std::int64_t kMost = 1000;
  return static_cast<int>(std::clamp<std::int64_t>(parse_int(text).value_or(0), 0, kMost));
}

// The shards of the servers' objects of this kind.
std::set<int> shards_in(const Resource& resource, const Inventory& inventory, const Kind& kind) {
  std::set<int> shards;
  for (const Object* each : inventory.all(kind, "server")) {
    const int shard = small_number_in(at(*each, "metadata.labels", kShardLabel).text);
    const std::string set = resource.name_of({.shard = shard});
    if (!is_deleted(*each) && (name_of(*each) + "-").contains(set + "-")) shards.insert(shard);
  }
  return shards;
}

Set set_of(const Resource& resource, const Inventory& inventory, Set set) {
  const std::string name = resource.name_of(set);
  set.members = std::max(set.wanted, count_members(inventory, name));
  const Object* const present = inventory.find(kStatefulSet, name);
  const Object* const claim =
      inventory.find(kClaim, claim_of(fmt::format("{}-{}", name, set.members)));
  if (present != nullptr && claim != nullptr && !is_deleted(*claim) &&
      uid_of(*claim) == at(*present, "metadata.annotations", kReleasedAnnotation).text)
    set.released_claim = uid_of(*claim);
  return set;
}

// The revision differs after `kubectl rollout restart`, or an edit of the template.
bool is_outdated(const Object& pod, const Object* set, const std::string& digest) {
  if (at(pod, "metadata.annotations", kDigestAnnotation).text != digest) return true;
  if (set == nullptr) return false;
  const std::string& revision = at(*set, "status.updateRevision").text;
  return !revision.empty() && at(pod, "metadata.labels.controller-revision-hash").text != revision;
}

}  // namespace

bool is_losing_volume(const Inventory& inventory, Bytes member) {
  const Object* const claim = inventory.find(kClaim, claim_of(member));
  return claim != nullptr && is_deleted(*claim);
}

std::string lone_volume_warning(Bytes member) {
  return fmt::format(
      "The claim of {} has been deleted, so its keys would end with its pod. Give it a running "
      "replica, or delete the pod to accept that.",
      member);
}

// A pod that `kubectl scale` adds is no member, because it has no configuration file. The sets of
// versions before 0.3 lack the annotation.
int count_members(const Inventory& inventory, const std::string& set) {
  if (const Object* const present = inventory.find(kStatefulSet, set)) {
    const Object& members = at(*present, "metadata.annotations", kMembersAnnotation);
    return members.is_null() ? static_cast<int>(at(*present, "spec.replicas").integer)
                             : small_number_in(members.text);
  }
  int count = 0;
  for (const auto& [kind, prefix] : {std::pair(&kPod, set + "-"), {&kClaim, claim_of(set) + "-"}})
    for (const Object& each : inventory.all(*kind))
      if (const Bytes name = name_of(each); name.starts_with(prefix) && !is_deleted(each))
        count = std::max(count, small_number_in(name.substr(prefix.size())) + 1);
  return count;
}

int count_shards(const Resource& resource, const Inventory& inventory) {
  std::set<int> shards = shards_in(resource, inventory, kStatefulSet);
  shards.merge(shards_in(resource, inventory, kClaim));
  return shards.empty() ? 0 : *shards.rbegin() + 1;
}

std::vector<Set> find_sets(const Resource& resource, const Inventory& inventory) {
  const deploy::Description& description = resource.description;
  std::set<int> shards;
  for (int shard = 0; shard < description.shards; ++shard) shards.insert(shard);
  if (description.is_cluster)
    for (const Kind* kind : {&kStatefulSet, &kPod})
      shards.merge(shards_in(resource, inventory, *kind));
  std::vector<Set> sets;
  sets.reserve(shards.size() + 1);
  for (const int shard : shards)
    sets.push_back(set_of(resource, inventory,
                          {false, shard, shard < description.shards ? description.copies : 0}));
  if (description.has_sentinels)
    sets.push_back(set_of(resource, inventory, {true, 0, deploy::kSentinels}));
  return sets;
}

std::optional<Set> find_missed_shard(const Resource& resource, const Inventory& inventory,
                                     const deploy::View& view) {
  if (!resource.description.is_cluster ||
      !std::ranges::all_of(view.members, &deploy::Seen::is_up) ||
      std::ranges::none_of(deploy::teller_of(view)->known, [&](const operations::ClusterNode& its) {
        return !its.slots.empty() && deploy::member_by_id(view, its.id) == nullptr;
      }))
    return std::nullopt;
  for (const int shard : shards_in(resource, inventory, kClaim))
    if (shard >= resource.description.shards &&
        inventory.find(kStatefulSet, resource.name_of({.shard = shard})) == nullptr)
      return set_of(resource, inventory, {.shard = shard});
  return std::nullopt;
}

std::vector<deploy::Member> find_members(const Resource& resource, const Inventory& inventory,
                                         const std::vector<Set>& sets) {
  std::vector<deploy::Member> members;
  for (const Set& set : sets) {
    const std::string digest = member_pod(resource, set).digest;
    for (deploy::Member& each : resource.members_of(set)) {
      deploy::Member& member = members.emplace_back(std::move(each));
      const Object* const pod = inventory.find(kPod, member.name);
      if (pod == nullptr || is_deleted(*pod)) {
        member.trouble = pod == nullptr ? "it has no pod yet." : "its pod is terminating.";
        continue;
      }
      member.machine = at(*pod, "spec.nodeName").text;
      member.trouble = trouble_of(*pod);
      member.is_outdated =
          (set.members > 1 && is_losing_volume(inventory, member.name)) ||
          is_outdated(*pod, inventory.find(kStatefulSet, resource.name_of(set)), digest);
      if (const std::string& ip = at(*pod, "status.podIP").text; !ip.empty())
        member.reach = operations::address_text(ip, std::to_string(member.port));
    }
  }
  return members;
}

}  // namespace banyan::kubernetes

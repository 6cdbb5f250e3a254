// The objects that a resource needs, as they are sent to the API server.
//
// Invariants   Each object carries the digest of its JSON, so that it is also written again when a
//              field is no longer wanted.
// Threads      None; pure functions.
#pragma once

#include "programs/operator/inventory.h"
#include "programs/operator/pods.h"

namespace banyan::kubernetes {

inline constexpr Bytes kRoleLabel = "banyan.example.org/role";
// These annotations of a set hold the number of its members, which `kubectl scale` does not change,
// and the uid of the claim of a member that the operator has just removed.
inline constexpr Bytes kMembersAnnotation = "banyan.example.org/members";
inline constexpr Bytes kAcceptedAnnotation = "banyan.example.org/accepted";
inline constexpr Bytes kReleasedAnnotation = "banyan.example.org/released-claim";

// The size and the class that the claims of a set ask for when they are created.
struct ClaimTemplate {
  std::string size, storage_class;
};

// `claim` is absent for a resource without volumes.
Wanted stateful_set(const Resource& resource, const Set& set,
                    const std::optional<ClaimTemplate>& claim);
Wanted described_files(const Resource& resource, const std::vector<Set>& sets);
std::vector<Wanted> budgets(const Resource& resource, const std::vector<Set>& sets);
// The Services by which our own programs find the members.
std::vector<Wanted> services_for_members(const Resource& resource);
std::vector<Wanted> services_for_clients(const Resource& resource, bool lead_to_proxies);
Wanted deployment(const Resource& resource, Bytes part, int replicas, const PodTemplate& pod);
Wanted job(const Resource& resource, Bytes part, const PodTemplate& pod);
Wanted pod_monitor(const Resource& resource);

}  // namespace banyan::kubernetes

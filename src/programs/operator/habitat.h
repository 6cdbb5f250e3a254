// Habitat: what the cluster and the namespace demand of the pods of a resource.
//
// Invariants   Pods that run show that they meet the demands, so an upgrade of the operator changes
//              none of them.
// Threads      The caller's, which may wait for the API server.
// Failure      Only passing errors of the API server. What it refuses to tell counts as absent.
#pragma once

#include "programs/operator/inventory.h"
#include "programs/operator/obstacles.h"

namespace banyan::kubernetes {

inline constexpr int kImageUser = 999;

struct Habitat {
  bool is_ipv6 = false;      // the Services lead to the IPv6 addresses of the pods
  bool assigns_ids = false;  // it gives each pod a user and a group, as OpenShift does
  // The amounts that a quota has demanded of a pod, such as "limits.memory requests.cpu".
  std::string demands = {};
};

// `demands` are those that were found before.
Result<Habitat> find_habitat(const Api& api, const Owner& owner, const Inventory& inventory,
                             const Obstacles& obstacles, std::string demands);

}  // namespace banyan::kubernetes

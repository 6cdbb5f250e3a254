// Resilience: which machines and zones could fail now without a lasting outage.
//
// Vocabulary   A machine or a zone is *critical* if, after its loss, some group would have no
//              primary that accepts writes until a person intervenes, or no proxy would be left.
//              A *successor* is a replica that would be promoted automatically.
// Invariants   Only nodes that answer count as survivors. A Sentinel or a proxy is in the zone of
//              the servers on its machine.
// Threads      None; these are pure functions.
#pragma once

#include <set>
#include <span>
#include <string>

#include "operations/survey.h"
#include "programs/dashboard/core/proxy_view.h"

namespace banyan::dashboard {

struct Resilience {
  std::set<std::string> critical_machines = {}, critical_zones = {};
  // The machines without which a cluster has no majority of its primaries.
  std::set<std::string> majority_machines = {};
  // The deployment has several zones, and the zone of each of its parts is known.
  bool knows_zones = false;
};

Resilience assess_resilience(const Survey& survey, std::span<const ProxyView> proxies);

// Returns why the settings of this node keep it from being promoted, or an empty text.
Bytes why_never_promoted(const Node& node);
bool is_successor(const Node& node, const Group& group);

// In a cluster, a primary without slots serves no keys.
bool serves_keys(const Survey& survey, const Group& group);

}  // namespace banyan::dashboard

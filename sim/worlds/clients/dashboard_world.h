// The dashboard world: two dashboards move a slot back and forth between two complete servers,
// while the routers of two proxies increment counters in that slot. Only the store is a model. In
// each round the store, the leader, a proxy or a server fails, usually within milliseconds of a
// step of the handover.
//
// Goal      Each number that a client receives is higher than all numbers returned before it sent
//           its request, and no write runs twice. Each version denotes one map. After the faults
//           end, the slot can move again, all nodes agree on its owner, and only the owner has its
//           keys, except for the keys of failed writes.
// Threads   None.
#pragma once

#include "base/result.h"

namespace banyan::sim {

struct DashboardReport {
  // The number of events. Their hash is not reproducible, because INFO contains figures of the real
  // process, so the lengths of its replies vary.
  std::uint64_t events = 0;
  std::uint64_t answers = 0, moves = 0;
};

Result<DashboardReport> run_dashboard_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim

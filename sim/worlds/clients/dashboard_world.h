// The dashboard world: a slot goes to and fro between two whole servers, moved by two dashboards,
// while the routers of two proxies count in it. Only the store is a model. In each round the store,
// the leader, a proxy or a server is lost, mostly within milliseconds of a step of the handover.
//
// Goal      Each number that a client gets is higher than all that were given before it asked, and
//           no write runs twice. A version stands for one map. When the trouble is over, the slot
//           moves again, all agree on its owner, and only that has its keys, but for
//           those of writes that failed.
// Threads   None.
#pragma once

#include "base/result.h"

namespace banyan::sim {

struct DashboardReport {
  // Not their hash: INFO has figures of the real process, so the lengths of its replies differ.
  std::uint64_t events = 0;
  std::uint64_t answers = 0, moves = 0;
};

Result<DashboardReport> run_dashboard_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim

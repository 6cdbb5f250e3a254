// Readiness: whether the node can serve clients. INFO, /metrics and /health all report this same
// result. `banyan doctor` and the dashboard read it from INFO.
//
// Threads   Any worker's, inside the gate.
#pragma once

#include <string>

#include "dispatch/service.h"
#include "node/node.h"

namespace banyan::node {

// Returns the dispatch::Service of the node, unless the node is shutting down.
dispatch::Service readiness_of(Node& node);
// Whether a load balancer should send clients here: reads are served, and on a primary writes too.
Result<> judge_health(Node& node);
// For INFO server.
std::string readiness_lines(Node& node);

}  // namespace banyan::node

// Readiness: the node's one answer to whether it can serve, as INFO, /metrics and /health give it.
// `banyan doctor` and the dashboard read it from INFO.
//
// Threads   Any worker's, inside the gate.
#pragma once

#include <string>

#include "dispatch/service.h"
#include "node/node.h"

namespace banyan::node {

// That of dispatch, unless the node is shutting down.
dispatch::Service readiness_of(Node& node);
// Whether a load balancer should send clients here: reads are served, and on a primary writes too.
Result<> judge_health(Node& node);
// For INFO server.
std::string readiness_lines(Node& node);

}  // namespace banyan::node

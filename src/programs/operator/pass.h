// One pass of the operator over one resource: it reads the objects and asks the members, takes one
// step, and writes the status.
//
// Invariants   A pass knows nothing of earlier ones, so the operator may be killed at any time. A
//              pass over a resource that is as described writes nothing.
// Threads      The caller's, which waits for the API server and the members.
// Failure      Whatever stops a pass goes into the status of the resource, and into the log.
#pragma once

#include "base/env.h"
#include "deploy/wire.h"
#include "programs/operator/inventory.h"

namespace banyan::kubernetes {

struct Tools {
  Env& env;  // for the time and for random passwords
  const Api& api;
  deploy::Wire& wire;
  Defaults defaults;
  Log log;
  // Makes the wire trust the certificate authority with this PEM text.
  std::function<Result<>(const std::string& authority)> trust;
};

// Returns how long to wait before the next pass, or nothing if the resource is gone.
std::optional<Duration> run_pass(const Tools& tools, const std::string& name);

}  // namespace banyan::kubernetes

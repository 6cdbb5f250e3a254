// Tools: all of the outside world that a pass uses.
//
// Threads   Those of the pass.
#pragma once

#include "balancer/balancer.h"
#include "base/env.h"
#include "deploy/wire.h"
#include "programs/operator/inventory.h"
#include "programs/operator/resource.h"

namespace banyan::kubernetes {

struct Tools {
  Env& env;  // for the time and for random passwords
  const Api& api;
  deploy::Wire& wire;
  Defaults defaults;
  Log log;
  // Makes the wire trust the certificate authorities in this PEM text.
  std::function<Result<>(const std::string& authorities)> trust;
  // The only memory of earlier passes. Without it, the load has to be watched anew.
  mutable std::optional<balancer::Balancer> balancer = {};
};

}  // namespace banyan::kubernetes

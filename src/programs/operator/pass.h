// One pass of the operator over one resource: it reads the objects and asks the members, lets each
// of its parts (parts.h) take one step, and writes the status.
//
// Invariants   A pass needs nothing of earlier ones, so the operator may be killed at any time. A
//              pass over a resource that is as described writes nothing. While the spec or one of
//              its Secrets is wrong, the last valid spec stays in effect.
// Threads      The caller's, which waits for the API server and the members.
// Failure      Whatever stops a part goes into the status of the resource, and into the log. A
//              pass that cannot read the objects for the moment leaves the status as it is.
#pragma once

#include "programs/operator/tools.h"

namespace banyan::kubernetes {

struct Outcome {
  Duration pause;  // before the next pass
  bool is_ready = false;
};

// Returns nothing if the resource is gone.
std::optional<Outcome> run_pass(const Tools& tools, const std::string& name);

}  // namespace banyan::kubernetes

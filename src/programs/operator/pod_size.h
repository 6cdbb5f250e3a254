// The memory limit of a server's pod, for a spec that gives `memory` and no `resources`.
//
// Vocabulary   A server needs the *small* limit. The pods of a deployment that was created before
//              servers had a memory budget may still have the *large* one.
// Invariants   For a spec that names its image, the limit changes only if the pods have to be
//              replaced anyway. So an upgrade of the operator leaves such pods alone. For the same
//              reason the formulas must not change.
// Threads      None; pure functions.
#pragma once

#include <cstdint>

namespace banyan::kubernetes {

struct Scene;
// Returns the limit for the servers of a scene whose members have been asked.
std::int64_t choose_limit(const Scene& scene);

}  // namespace banyan::kubernetes

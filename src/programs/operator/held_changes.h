// Holds back the part of a spec that would cost keys, so that the rest of it can be carried out.
//
// Vocabulary   The *costly keys* of a spec decide how much a server may hold and whether it saves
//              it. The *accepted* spec is the last one with which all pods have run.
// Threads      None; pure functions.
#pragma once

#include "deploy/shape.h"
#include "programs/operator/resource.h"

namespace banyan::kubernetes {

// Returns `spec` with the costly keys of `accepted`.
Object with_costly_keys_of(const Object& accepted, Object spec);

// Returns the step that blocks if the view's description would cost keys. While no server of a
// shard can tell its size, any description that is tighter than `accepted` might.
deploy::NextStep refuse_costs(const deploy::View& view, const deploy::Description& accepted);

}  // namespace banyan::kubernetes

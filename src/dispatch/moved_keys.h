// While a slot moves key by key, a command runs on the node that has its keys.
//
// Threads   Any worker's, with the locks of the keys.
#pragma once

#include "dispatch/shared.h"

namespace banyan::dispatch {

// Returns ASK or TRYAGAIN if the keys of the question are elsewhere. For a write, the other keys of
// a series' compaction rules count among its keys.
Result<> judge_moved_keys(Shared& shared, const Routes::Question& question, unsigned database,
                          UnixMs now);

}  // namespace banyan::dispatch

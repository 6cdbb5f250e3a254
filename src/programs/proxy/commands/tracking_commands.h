// CLIENT TRACKING and CLIENT CACHING. A client that tracks keys gets server connections of its own,
// on which the servers track what it reads. Tracking (tracking.h) passes their invalidations on.
//
// Threads      Only the worker's thread calls these functions.
// Failure      Tracking requires RESP3 and has no REDIRECT. The servers check the other options.
#pragma once

#include "programs/proxy/commands/call.h"

namespace banyan::proxy {

// Both require at least three words.
void run_client_tracking(const Call& call);
void run_client_caching(const Call& call);

}  // namespace banyan::proxy

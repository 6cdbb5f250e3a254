// SLOWLOG: the slow requests of all workers.
//
// Threads      The handler runs on the client's worker, and asks every worker on its own thread.
#pragma once

#include "programs/proxy/commands/call.h"

namespace banyan::proxy {

void run_slowlog(const Call& call);

}  // namespace banyan::proxy

// INFO: the proxy's own figures, summed over all workers.
//
// Threads      The handler runs on the client's worker, and asks every worker on its own thread.
#pragma once

#include "programs/proxy/commands/call.h"

namespace banyan::proxy {

void run_info(const Call& call);

}  // namespace banyan::proxy

// PROXY: information that only a proxy has, such as the keys that clients use most.
//
// Threads      The handler runs on the client's worker, and asks every worker on its own thread.
#pragma once

#include "programs/proxy/commands/call.h"

namespace banyan::proxy {

void run_proxy(const Call& call);

}  // namespace banyan::proxy

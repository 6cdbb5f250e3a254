// SUBSCRIBE and UNSUBSCRIBE, including their forms for patterns and for sharded channels.
//
// Threads      Only the worker's thread calls these functions.
// Failure      If a server refuses one channel of a command, the client gets none of its channels.
#pragma once

#include "programs/proxy/commands/call.h"

namespace banyan::proxy {

void run_subscribe(const Call& call);
void run_unsubscribe(const Call& call);

}  // namespace banyan::proxy

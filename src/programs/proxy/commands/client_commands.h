// CLIENT: the subcommands that concern the client's own connection to the proxy. Those that concern
// other clients are in client_list_commands.h, and those for caching are in tracking_commands.h.
//
// Threads      Only the worker's thread calls this function.
#pragma once

#include "programs/proxy/commands/call.h"

namespace banyan::proxy {

void run_client(const Call& call);

}  // namespace banyan::proxy

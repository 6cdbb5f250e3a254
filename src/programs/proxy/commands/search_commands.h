// The search commands. A single group has all keys, and a node of a cluster asks the others itself,
// so the proxy forwards to these. Sharded groups do not know of each other, and servers do not know
// the users of the proxy's own file. In both cases the proxy is the coordinator.
//
// Invariants   A search command starts after the client's earlier requests have been answered, so
//              it finds their writes. It uses connections of its own, and delays no other client.
// Threads      Only the worker's thread calls it.
#pragma once

#include "programs/proxy/commands/call.h"

namespace banyan::proxy {

// Requires: no reply is pending.
void run_search_command(const Call& call);
// Returns whether the command could not simply be sent to a server, also within a transaction.
bool needs_coordinator(Client& client);

}  // namespace banyan::proxy

// Runs a transaction whose commands are for several places, as one transaction in each place.
//
// How it works  If the transaction may write, all its parts are rehearsed first (split_call.h). A
//               command that a server refuses, or a shard that is down, then stops it before any
//               part has run.
// Invariants    The commands of one place run in their order, and atomically. A command without
//               keys belongs to the part of the command before it.
// Threads       Only the worker's thread calls it.
// Failure       If a part fails after another one has or may have run, the reply is UNCERTAIN.
#pragma once

#include "programs/proxy/core/client.h"

namespace banyan::proxy {

// `exec` is the client's EXEC. Requires Transaction::is_split().
void run_split_transaction(Client& client, const Request& exec, const Transaction& transaction);

}  // namespace banyan::proxy

// MULTI, EXEC, DISCARD, WATCH and UNWATCH. The proxy collects the commands of a transaction
// (transaction.h), and EXEC sends them to one server in one piece.
//
// Threads      Only the worker's thread calls these functions.
// Failure      EXEC replies with null, as if a watched key had changed, when the watch has been
//              lost or the slot of the watched keys has moved.
#pragma once

#include "programs/proxy/commands/call.h"

namespace banyan::proxy {

void run_multi(const Call& call);
void run_exec(const Call& call);
void run_discard(const Call& call);
void run_watch(const Call& call);
void run_unwatch(const Call& call);

// Handles a request inside MULTI that does not end the transaction. `is_for_servers` is false for a
// command of the proxy that must not reach a server.
void queue_command(const Call& call, bool is_for_servers);

}  // namespace banyan::proxy

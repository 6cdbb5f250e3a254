// CLIENT LIST, KILL and UNBLOCK, which concern the clients of all workers, and CLIENT INFO, which
// shows the caller's own line of the list.
//
// Threads      The handlers run on the caller's worker, and ask every worker on its own thread.
#pragma once

#include "programs/proxy/commands/call.h"

namespace banyan::proxy {

void run_client_info(const Call& call);
void run_client_list(const Call& call);
void run_client_kill(const Call& call);
void run_client_unblock(const Call& call);

}  // namespace banyan::proxy

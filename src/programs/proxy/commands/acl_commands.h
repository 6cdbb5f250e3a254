// The ACL command for the users of --acl-file, and the check of whether a user of the servers may
// run a command that the proxy answers itself.
//
// Invariants   After ACL LOAD, no client of a changed or removed user stays connected.
// Threads      Only the worker's thread calls these functions.
// Failure      A file with an error changes no user. A right that no server confirms is denied.
#pragma once

#include "programs/proxy/commands/call.h"

namespace banyan::proxy {

void run_acl(const Call& call);

// Runs `handler`. If the command shows or affects other clients and only the servers know the
// users, a server is first asked whether the client's user has the right to such a command.
void run_if_permitted(Handler handler, const Call& call);

}  // namespace banyan::proxy

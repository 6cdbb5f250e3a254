// EVAL, EVALSHA and SCRIPT. The proxy remembers the text of each script that it forwards
// (scripts.h), and each server connection loads it ahead of the first EVALSHA that needs it.
//
// Invariants   No later request overtakes an EVALSHA.
// Threads      Only the worker's thread calls these functions.
// Failure      The client gets NOSCRIPT if the proxy does not know the script. If the script was
//              flushed at the server directly, the proxy sends it as EVAL, unless the client's next
//              request is already under way.
#pragma once

#include "programs/proxy/commands/call.h"
#include "programs/proxy/core/transaction.h"

namespace banyan::proxy {

void run_eval(const Call& call);
void run_evalsha(const Call& call);
void run_script(const Call& call);
// For any command that has been added to `transaction`.
void note_queued_script(const Call& call, Transaction& transaction);

}  // namespace banyan::proxy

// EVAL, EVALSHA and SCRIPT. The proxy remembers the text of each script that it forwards
// (scripts.h), and loads it into a server that answers an EVALSHA with NOSCRIPT.
//
// Invariants   No later request overtakes an EVALSHA whose script a server may lack.
// Threads      Only the worker's thread calls these functions.
// Failure      The client gets NOSCRIPT if the proxy does not know the script either.
#pragma once

#include "programs/proxy/core/call.h"
#include "programs/proxy/core/transaction.h"

namespace banyan::proxy {

void run_eval(const Call& call);
void run_evalsha(const Call& call);
void run_script(const Call& call);
// For any command that has been added to `transaction`.
void note_queued_script(const Call& call, Transaction& transaction);

}  // namespace banyan::proxy

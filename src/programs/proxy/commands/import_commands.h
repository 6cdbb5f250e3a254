// HIMPORT through the proxy. Clients share the connections to the servers, so the proxy keeps their
// fieldsets, and sends the one that a HIMPORT SET needs ahead of it.
//
// Invariants   On a server, a fieldset is named after its fields. If its preparation fails, HIMPORT
//              SET therefore cannot use the fields of another client.
// Threads      Only the worker's thread uses it.
// Failure      The errors of HIMPORT SET are those of the server.
#pragma once

#include "programs/proxy/commands/call.h"
#include "programs/proxy/core/transaction.h"

namespace banyan::proxy {

void run_himport(const Call& call);

bool is_import(const Request& request);  // HIMPORT SET, with enough words
// Adds such a request to the transaction. Returns the text of an error, or an empty text.
std::string queue_import(const Call& call, Transaction& transaction);

}  // namespace banyan::proxy

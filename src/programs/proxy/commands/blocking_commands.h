// Commands that wait at a server, such as BLPOP and XREAD BLOCK: how they start, and how another
// client ends them.
//
// Invariants   A blocking command has a server connection of its own, and is its client's only
//              request in progress. It is cancelled when the client leaves (ReplyQueue::abandon).
//              After a failover it waits again, for the time that is left. All attempts of a write
//              use the same receipt (dispatch/receipts.h), so that together they take only one
//              element.
// Threads      Only the worker's thread calls these functions.
// Failure      A command whose time ends while no server can take it returns null. If a server
//              that keeps no receipts takes an element and fails before it replies, the element is
//              lost, as it is without a proxy.
#pragma once

#include "programs/proxy/core/client.h"
#include "programs/proxy/core/request.h"

namespace banyan::proxy {

// Requires that the client has no pending replies. If the client's input has already ended, the
// command is not sent and the connection ends: an element that it took from a list would be lost.
void forward_blocking(Client& client, const Request& request);

// Ends the client's blocking command with an error, or as if its timeout had expired. Returns false
// if the client is not blocked.
bool unblock(Client& client, bool is_error);
// Asks for the command of a blocked client to be taken back from its server and returned to the
// client's input, so that it can continue elsewhere. The caller repeats this until it has happened.
void recall_blocking(Client& client);

}  // namespace banyan::proxy

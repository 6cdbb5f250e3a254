// Commands that wait at a server, such as BLPOP and XREAD BLOCK: how they start, and how another
// client ends them.
//
// Invariants   A blocking command has a server connection of its own, and is its client's only
//              request under way. It is cancelled when the client leaves (ReplyQueue::abandon).
// Threads      Only the worker's thread calls these functions.
// Failure      Whatever the Router reports for the command becomes its reply.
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

}  // namespace banyan::proxy

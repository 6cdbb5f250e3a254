// RENAME, RENAMENX and COPY between two places, through DUMP and RESTORE.
//
// How it works  A rehearsal (split_call.h) checks that the user may run the command itself. A
//               rename then watches the source, copies it with its time of expiry, and deletes it
//               in a transaction. If the source has changed in between, both keys stay.
// Invariants    The source is deleted last, and only if the destination has received the value that
//               the source still has.
// Threads       Only the worker's thread calls it.
// Failure       After the destination has been written, any failure is UNCERTAIN, and may leave
//               both keys.
#pragma once

#include "programs/proxy/core/client.h"

namespace banyan::proxy {

// Requires that the client has no pending replies.
void run_split_rename(Client& client, const Request& request, std::span<const std::size_t> keys);

}  // namespace banyan::proxy

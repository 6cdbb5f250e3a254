// Reads that combine sets or sorted sets from several places, such as SUNION and ZINTERCARD.
//
// How it works  The proxy asks for the size of each key, then reads all of them, and combines them
//               (set_algebra.h). One of the two steps is the client's command for a single key, so
//               the servers check the right to run it.
// Threads       Only the worker's thread calls it.
// Failure       Keys that together have more than 100,000 members or 16 MiB are refused, because
//               the worker serves no other client while it combines them.
#pragma once

#include "programs/proxy/core/client.h"

namespace banyan::proxy {

// `keys` are the indexes of the keys. Requires that the client has no pending replies.
void run_split_sets(Client& client, const Request& request, std::span<const std::size_t> keys);

}  // namespace banyan::proxy

// XREAD on streams that are in several places.
//
// How it works  Each stream is read by a command of its own. With BLOCK, each `$` is first replaced
//               by the id of the last entry. If no stream has anything, the client waits until one
//               has, and then reads all of them again. `+` needs no replacement, because a server
//               also evaluates it anew when a waiting client is served.
// Threads       Only the worker's thread calls it.
// Failure       MAXCOUNT and MAXSIZE are refused. A blocking read passes over a stream whose server
//               does not answer within a second, unless the end of that stream is still unknown.
#pragma once

#include "programs/proxy/core/client.h"

namespace banyan::proxy {

// `keys` are the indexes of the keys. Requires that the client has no pending replies.
void run_split_stream_read(Client& client, const Request& request,
                           std::span<const std::size_t> keys);

}  // namespace banyan::proxy

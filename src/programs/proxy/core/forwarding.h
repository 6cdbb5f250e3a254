// Functions that send a client's request to the servers. The handlers of other commands use them
// too.
//
// Invariants   Where the pool reads its own writes or keeps hot values, a client never reads a
//              value that is older than its own last write.
// Threads      Only the worker's thread calls them.
// Failure      Errors of the servers, and failures to reach them, become the reply to the request.
#pragma once

#include "client/run_command.h"
#include "programs/proxy/core/client.h"
#include "programs/proxy/core/request.h"

namespace banyan::proxy {

// The timeout for a request that may take any time.
constexpr Duration kForever = std::chrono::hours(24 * 365);

// Returns true for a request that is too large for a shared connection. It waits for the client's
// earlier requests, and gets a connection of its own.
inline bool needs_own_connection(Client& client, std::size_t request_bytes) {
  return request_bytes >= kLargeRequest && client.login().access().is_shared();
}

// Sends a request that does not block, or answers it from the hot values.
void forward(Client& client, const Request& request);
// The same for a client that is not pinned, and several keys that are known to be in one place.
void forward_to_one_place(Client& client, const Request& request);

Duration request_timeout(const Login& login);
client::CallOptions call_options(Client& client, const Request& request);
// Reserves the reply to a request for a server, and counts the request for the hot keys.
PendingReply& begin_server_call(Client& client, const Request& request, std::size_t request_bytes);
// Unless `facts` describe a read-only command, the client reads from the primary until `reply` has
// arrived and a replica has the write.
void follow_write(Client& client, PendingReply& reply, const client::CommandFacts* facts);

}  // namespace banyan::proxy

// Promises: what single answers say about other clients: how many get a message, or that a client
// does not wait any more. They are checked by the moments alone, without a serial order.
//
// Threads   None; a pure function.
#pragma once

#include "sim/history/history.h"

namespace banyan::sim {

// Describes a promise that was not kept; nullopt if all were:
// - every operation is answered in the end;
// - the clients that PUBLISH counts get the message, unless their connection ended, and no other
//   client does; PUBSUB NUMSUB counts the same clients; a client that is gone is not counted;
// - a client that CLIENT UNBLOCK reports as unblocked gets that answer, and no other.
std::optional<std::string> find_broken_promise(const History& history);

}  // namespace banyan::sim

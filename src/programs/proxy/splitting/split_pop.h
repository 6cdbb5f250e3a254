// Pops from the first of several keys that has an element, when the keys are in several places:
// BLPOP, BRPOP, BLMPOP, BZPOPMIN, BZPOPMAX, BZMPOP, LMPOP and ZMPOP.
//
// How it works  An *attempt* is the client's command for one key. That of a blocking command has a
//               timeout of 2 ms, because only blocking commands get receipts. To spare empty keys
//               that time, their length is asked first. When all keys are empty, the client waits
//               with BLLEN or BZCARD, and then makes an attempt on the key that has woken it.
// Invariants    At most one attempt is in progress, and none follows an attempt whose outcome is
//               unknown. The receipt of such an attempt stays open, and the client's next pop that
//               names the key begins with it.
// Threads       Only the worker's thread calls these functions.
// Failure       A blocking pop passes over a key whose server does not answer within a second.
#pragma once

#include "programs/proxy/core/client.h"

namespace banyan::proxy {

// `keys` are the indexes of the keys. Both require that the client has no pending replies.
void run_split_pop(Client& client, const Request& request, std::span<const std::size_t> keys);
void run_split_blocking_pop(Client& client, const Request& request,
                            std::span<const std::size_t> keys);

}  // namespace banyan::proxy

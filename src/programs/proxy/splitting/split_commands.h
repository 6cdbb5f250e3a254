// The commands that a listener with --non-atomic runs although their keys are in several places.
// Transactions are in split_transaction.h.
//
// Invariants   Such a command starts after the client's earlier requests have been answered, and
//              its later requests wait for it.
// Threads      Only the worker's thread calls it.
#pragma once

#include <cstdint>

#include "programs/proxy/core/client.h"

namespace banyan::proxy {

enum class Splitting : std::uint8_t {
  declined,   // the command cannot be split, or is malformed
  needless,   // its keys are in one place
  postponed,  // it must be offered again when the client has no pending replies
  started,
};

// Requires a command with several keys, from a client whose backend splits.
Splitting try_to_split(Client& client, const Request& request);

}  // namespace banyan::proxy

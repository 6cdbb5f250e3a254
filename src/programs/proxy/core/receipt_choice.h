// Chooses the receipt (dispatch/receipts.h) under which a blocking write is sent.
//
// Invariants   A command that has an open receipt (open_receipts.h) gets that one again. Any other
//              gets a number that the client's caller has not had.
// Threads      Only the worker's thread calls these functions.
#pragma once

#include <string>

#include "programs/proxy/core/client.h"

namespace banyan::proxy {

// Returns a hash that is equal for commands that can be given each other's reply. The timeout does
// not matter, and neither does the order of the keys of a pop, which job queues change from one
// call to the next.
std::uint64_t fingerprint(const client::CommandFacts& facts, Words words, const Access& access);

OpenReceipts::Receipt choose_receipt(Client& client, const client::CommandFacts& facts,
                                     Words words);
// Returns the CLIENT RECEIPT command.
std::string encode_receipt(const OpenReceipts::Receipt& receipt);

}  // namespace banyan::proxy

// Deletes the keys of an index in slices, for FT.DROPINDEX DD and FT._PURGE.
//
// How it works The documents are visited once, in the order of their numbers, so a key that is
//              written meanwhile may stay. Each slice is admitted like a command of its own.
// Threads      The worker of the client. A slice runs alone on the node.
// Failure      If the node stops accepting writes or the index is replaced, the client gets an
//              error. The index is still there, so the command can be repeated. The deletion goes
//              on if the client leaves.
#pragma once

#include "commands/call.h"
#include "search/requests/parts.h"

namespace banyan::node {

// Runs after the last deletion, alone on the node, and returns the text of the reply. `slots` are
// those whose keys have all been visited.
using AfterPurge =
    std::function<Result<std::string>(commands::Context&, const search::Slots& slots)>;

// Deletes nothing if a key has another home site. With a scope, the reply is a bulk string.
Result<> purge_index(commands::Call& call, Bytes name, std::optional<search::Scope> scope,
                     AfterPurge after);
// The same without a client. On the main worker.
void purge_unasked(Node& node, unsigned database, Bytes name, AfterPurge after);

}  // namespace banyan::node

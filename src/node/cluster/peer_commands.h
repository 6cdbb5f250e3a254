// Commands that this node has another node of its cluster run, over the ShardLinks.
//
// Threads   The main worker's, inside the gate. The callbacks run in a later turn.
// Failure   A command fails if it has no reply after two seconds.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "node/node.h"
#include "protocols/cluster/state.h"

namespace banyan::node {

using OnPeerDone = std::move_only_function<void(const std::string& error)>;  // empty: it has run
void run_on_peer(Node& node, const cluster::Node& peer, const std::vector<std::string>& words,
                 OnPeerDone done);

// A node that has joined by CLUSTER MEET has no functions and no indexes. It gets ours before its
// first slot moves by SETSLOT, and keeps a library of the same name. A failure is only logged.
bool lacks_functions(Node& node, const cluster::Node& peer);
void copy_functions(Node& node, const cluster::Node& peer, Task done);

}  // namespace banyan::node

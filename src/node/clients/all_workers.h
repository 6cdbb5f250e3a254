// Operations on the clients and counters of all workers of a node.
//
// Threads   As each function says.
#pragma once

#include "node/node.h"

namespace banyan::node {

class Connection;

// The number of changes since the start, for save points. Any thread; may be slightly outdated.
std::uint64_t count_changes(Node& node);
// Loops whose background threads may help to load keys: so many that one core is left for the main
// worker.
std::vector<Loop*> loading_helpers(Node& node);
// The loops whose background threads help a replica to apply writes. That of the main worker is not
// among them, because it syncs the append-only file.
std::vector<Loop*> applying_helpers(Node& node);
// Ends the waiting of all clients for keys, because this node is now a replica. Alone on the node.
void end_waiting(Node& node);
// Closes the connections of all clients, so that they look for the primary again. Main worker,
// outside any command.
void send_clients_away(Node& node);
// After slots of a cluster have moved: redirects clients that wait for keys in them, or subscribe
// to their shard channels. Alone on the node.
void redirect_clients(Node& node);
// Retries the commands that a pause held back.
void retry_paused_clients(Node& node);
// Alone on the node, on the thread of `here`. All others regard the client as gone; its own worker
// closes the socket.
void kill_client(dispatch::Dispatcher& here, Connection& client);

}  // namespace banyan::node

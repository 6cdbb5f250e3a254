// Members: the nodes of the cluster, and their addresses.
//
//   MEET an address --> handshake, under a temporary id --its answer--> a node, under its own id
//   gossip of a member about another node --> a node
//   FORGET --> banned for a time (Settings::ban), and all nodes are told
//   MEET of a banned node --> *readmitted*: gossip about the earlier FORGET does not remove it
//
// For a short time after its first handshake, a node is *joining*. It sends MEET to the members
// that have not called it, since gossip is slow, and does not pass a ban.
//
// Invariants   A node joins only by MEET, or because a member gossips about it. So two clusters do
//              not merge because a node of one gets an address of the other. If a node answers with
//              another id than expected, the address is no longer valid for the expected node
//              (search.h finds the new one).
// Threads      None.
// Failure      Handshakes without an answer end after node_timeout. There are at most
//              kHandshakesMax.
#pragma once

#include "protocols/cluster/state.h"

namespace banyan::cluster {

inline constexpr std::size_t kHandshakesMax = 200;

// Opens a link to this address. `is_invited`: the other node asked for it, and needs no MEET.
Result<> greet(const Address& address, bool is_invited, Step& step);
// The node that we called at `link` tells its id. nullptr: it is not the expected node, or one that
// we already knew.
Node* on_introduced(Node& called, const Header& header, const std::string& host, Step& step);
// A ping came from `node`: updates its address.
void update_address(Node& node, const Header& header, const std::string& host, Step& step);
void on_gossip(Node& sender, const Gossip& gossip, Step& step);

Result<> forget(const NodeId& id, Step& step);
void remove_node(const NodeId& id, Step& step);
void introduce_self(Step& step);
void end_overdue(Step& step);  // handshakes, and bans

}  // namespace banyan::cluster

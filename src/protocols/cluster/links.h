// Links: connects to every node and pings it. A node that does not answer is silent.
//
// A ping is sent every third of node_timeout. In a large cluster that would be more than one ping
// for each tick, so the nodes are pinged in turn, but each at least five seconds before its last
// answer is node_timeout old. When a primary falls silent, its replicas are pinged at once, because
// they need that news first.
//
// Each message contains gossip about all silent nodes, about nodes with news (new, failed, back, or
// moved), and about a few others in turn. Redis always includes a tenth of all nodes.
//
// Invariants   A node is silent (fail?) when nothing has come from it for node_timeout, and a ping
//              has been unanswered for half of that, at most a second, while this process was
//              running. So a node that is often busy for seconds still notices failures in time,
//              and one that was stopped suspects no other node because of that. A node at whose
//              address another one answers has no link, and falls silent in the same time.
// Threads      None.
// Failure      A link on which nothing arrives is closed and opened again. One that breaks is
//              opened again at once, to learn whether the node's process has ended.
#pragma once

#include "protocols/cluster/state.h"

namespace banyan::cluster {

void keep_links(Step& step);
void on_connected(std::uint64_t link, Step& step);
void on_closed(const Closed& event, Step& step);
void on_unreadable(const Unreadable& event, Step& step);
// Keeps the cause for INFO until the node answers again, and logs it if it is new.
void note_link_error(Node& node, Bytes cause, Step& step);
void drop_link(Node& node, Step& step);
// Gives the link up as broken, and opens another one at once.
void replace_link(Node& node, Step& step);
void on_unacknowledged(const Unacknowledged& event, Step& step);

void ping(Node& node, Step& step);
void ping_replicas(const Node& primary, Step& step);
// Pings five times a second, if it is called at each tick.
void beat(Node& node, Step& step);
// `to`: null if the receiver is unknown. Redis 7.0 logs a warning for each extension that it does
// not know, so extensions go only to nodes that have announced support for them.
Message gossip(MessageType type, const Node* to, Step& step);
// Our ping was answered. True if the answer was made after `node.shown_at`: then it is the newest
// statement of this node.
bool on_answer(Node& node, Step& step);

}  // namespace banyan::cluster

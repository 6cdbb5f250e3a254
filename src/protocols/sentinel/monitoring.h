// Monitoring: keeps links to all peers of a group, sends PING, INFO and hellos, and records the
// answers. It judges nothing: see opinion.h.
//
// Threads   None.
// Failure   None. An invalid answer is ignored, or closes the link.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

// Periodic work: connects, and sends requests and hellos that are due.
void watch(Group& group, Step& step);

// Its process ended a moment ago: it is tried often.
bool may_be_back_soon(const Peer& peer, AwakeInstant now);
// Tries to connect at once, if there is no connection.
void look_again(Peer& peer, Step& step);

void on_connected(Group& group, Peer& peer, const Connected& event, Step& step);
void on_closed(const Group& group, Peer& peer, const Closed& event, Step& step);
// The reply to PING.
void on_ping_reply(Group& group, Peer& peer, const resp::Value& reply, Step& step);
// `reply` answers a command that needs `right`, such as "+failover".
void note_right(const Group& group, Peer& peer, const std::string& right, const resp::Value& reply,
                Step& step);
void on_info(Group& group, Peer& peer, Bytes text, Step& step);

void ask_info(const Group& group, Peer& peer, Step& step);
// Makes `peer` a replica of `primary` (nullptr: a primary), rewrites its configuration file, and
// disconnects its clients.
void send_replicaof(const Group& group, Peer& peer, const Address* primary, Step& step);
void disconnect_clients(const Group& group, Peer& peer, Step& step);
void add_replica(Group& group, const Address& address, Step& step);
// A replica that is silent must not carry out our order when another one may have been promoted.
// The end of the link withdraws it.
void withdraw_order(Group& group, Step& step);

}  // namespace banyan::sentinel

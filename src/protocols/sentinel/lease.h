// Lease: what a Sentinel promises to a Banyan primary that accepts writes only while Sentinels
// support it (docs/internals/protocols/leadership.md).
//
// A TCP proxy that stops looks like a killed primary, although the primary may still serve local
// clients. A lease therefore ends early only if the link was direct, which means that the primary
// saw it come from the Sentinel's own address and port. A transparent proxy that keeps both can
// defeat this test, and so can CONFIG SET port together with CLIENT KILL.
//
// Vocabulary   A *stamp* is the primary's own time, from its last answer. A Sentinel that returns
//              the stamp gives a lease, and is *bound* for the length of the lease, from when the
//              answer came: it does not report the primary as down, and gives no other server a
//              lease. A Sentinel that *turns against* a primary helps to elect another one, and
//              gives the old one no lease for a while.
// Invariants   We are bound to one server at a time. A Sentinel never turns against the server that
//              it is bound to. A new length is on disk before the first lease of that length: a
//              Sentinel that restarts regards itself as bound for that long, to any server. A lease
//              ends early only if the primary's process has ended for certain: its own kernel has
//              closed our link, and refuses new ones. A TCP proxy that ends does the same.
// Threads      None.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

// The elected Sentinel has the first half of this time to promote a replica; after that it needs
// new votes.
inline constexpr Duration kTurnedFor = 4s;

// Sends the requests that are due to the primary, and to the last one while we are bound to it.
void renew_lease(Group& group, Step& step);
void on_lease(Group& group, Peer& peer, const resp::Value& reply, Step& step);
// Handles the reply to LEASE PEER, in which the server names the address that our link comes from.
// If that is our own address, then no proxy or source NAT stands between us and the server.
void on_route(Peer& peer, const resp::Value& reply);

bool is_bound_to(const Group& group, const Peer& peer, const Step& step);
// The primary refuses connections.
void release_gone_primary(Group& group);
// False while we are bound to the primary.
bool turn_against_primary(Group& group, const Step& step);
// True if the leader of a failover needs the votes of Sentinels that have turned against the
// primary.
bool must_have_turned(const Group& group);

}  // namespace banyan::sentinel

// Failures: a node has failed when a majority of the voters gets no answer from it.
//
//   works --silent for us--> silent (fail?) --a majority reports it--> failed --it answers--> works
//   works --its process has ended, and a majority reports it--> failed
//   works --its machine has vanished, and its replica has taken over (vanished.h)--> failed
//
// A process has *ended* when both links with it have broken, at least one by an orderly close, and
// its machine has refused connections for quorum::kRestartMax. So its replica does not wait for
// node_timeout. A TCP proxy that ends leaves the link open that the node opened itself, and a
// firewall resets links.
//
// Vocabulary   A *report* is the opinion of another node about a node, received by gossip; it
//              counts for 2 × node_timeout. Only reports of voters count, because there may be many
//              nodes without slots.
// Invariants   While we hear from a node, reports of others do not make it failed. Servers of Redis
//              do not report the end of a process, and their reports of silence do not count as
//              such. A node that no replica can replace fails only by its silence.
// Threads      None.
#pragma once

#include "protocols/cluster/state.h"

namespace banyan::cluster {

bool has_ended(const Node& node, AwakeInstant now);
// We have heard from the node lately: then we vote for no replacement.
bool is_in_touch(const Node& node, const Step& step);

void on_report(Node& about, const Node& sender, bool is_silent, Step& step);
void on_end_report(Node& about, const Node& sender, Step& step);
// FAIL: a majority hears nothing from the node. If we heard from it just before, wait whether more
// arrives.
void on_fail_message(const NodeId& about, Step& step);
void believe_failure(Node& node, Step& step);  // each tick
// Whether enough voters report a silent node as silent, or an ended one as ended.
void judge_failure(Node& node, Step& step);
// Called when a failed node answers. A primary with slots keeps its flag for a while, because a
// replica may be about to take over.
void judge_recovery(Node& node, Step& step);

// Decides whether the cluster works, as this node sees it, and until when our majority lasts.
void judge_state(Step& step);
// After an early election: whether the primary that we replaced has certainly stopped (fence.h).
bool is_predecessor_fenced(Step& step);
// Decides whether a majority knows that we are a primary, and whether the primary that we replaced
// knows it, too, or at least serves no clients.
void judge_acclaim(Step& step);
// Whether a majority has got everything that we have sent since `told_at`.
bool has_heard_majority(const State& state, Instant told_at);

}  // namespace banyan::cluster

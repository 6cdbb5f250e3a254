// Claims: which nodes are primaries, and which slots they own.
//
// Every primary claims its slots in an epoch, and the higher epoch wins. Exception: data that a
// replica took over from its primary are newer than the primary's, so the old primary cannot win
// the slots back, in any epoch, before it has been a replica itself. A primary that claims slots
// with a newer owner is told so (UPDATE).
//
// Invariants   A delayed message, older than one already received from the same sender, changes
//              nothing. A slot that its owner stops claiming stays with it until another node
//              claims it. If two primaries have the same epoch, the one with the smaller id takes a
//              new epoch, if it is in touch with a majority.
// Threads      None.
#pragma once

#include "protocols/cluster/state.h"

namespace banyan::cluster {

// `is_newest`: no earlier message of the sender can still arrive.
void on_claims(Node& sender, const Header& header, bool is_newest, Step& step);
void on_update(const Ownership& ownership, Step& step);
// The same, for a node that was our replica and took our place in the epoch of `ownership`.
void on_successor(const Ownership& ownership, Step& step);
// The same, for what this primary owned before it returned with an older nodes.conf.
void on_reminder(const Ownership& ownership, Step& step);

// Send this before the answer to the request of `to`, which would otherwise count as consent.
void send_update(const Node& to, const Node& about, Step& step);

// `is_ordered`: by an administrator.
void follow(Node& primary, Step& step, bool is_ordered = false);
// Takes the place of our primary, in an epoch that no other node has.
void take_over(Epoch epoch, Step& step);
// True if our election came too late: no other node knows of it yet, and the old primary may have
// accepted writes since.
bool has_won_in_vain(const Step& step);
void step_back(Step& step);
void raise_epoch(Step& step);  // ours, above all that are known
void change_owner(Slot slot, Node* from, Node& to, Step& step);
// These slots of ours, or of our primary, now belong to `taker`. If none are left, this node
// becomes a replica.
void on_lost(const SlotSet& lost, bool were_mine, Node& taker, Step& step);
// If our primary has become a replica, follow its primary instead.
void leave_sub_replica(Step& step);

}  // namespace banyan::cluster

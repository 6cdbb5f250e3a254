// Identity: decides whether the process at the address of a data server belongs to the group.
//
// An address that a server has left may go to any other server. A Sentinel that took that one for a
// member would make it a replica, and so delete its data, or name it to clients as the primary.
//
// Vocabulary   A process is a *member* if it follows a member, or if its history has the lineage of
//              a member's (quorum/lineage.h). It is a *stranger* if it has keys of another group,
//              follows a primary of another group, or comes with writes that were made outside the
//              group. A restored primary is a member whatever its data are. What shows nothing
//              either way, such as an empty server or a Redis, is a member as soon as a new lookup
//              of its name has confirmed the address.
// Invariants   A member stays one as long as its process lives. A stranger counts as down, and gets
//              no order, lease or hello. The primary becomes a stranger only if a replica has the
//              group's keys.
// Threads      None.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

// `info` is about to replace what is known of the peer.
void note_process(Peer& peer, const Info& info, const Step& step);
// The reply to SENTINEL MYID. A Sentinel with another id is a stranger at this address, and has no
// vote there. One that cannot tell its id is believed.
void note_sentinel_id(const Group& group, Peer& sentinel, const resp::Value& reply, Step& step);
// Judges the processes that are not known to be members, and leaves addresses that their names no
// longer have.
void judge_identities(Group& group, Step& step);

// It is at the primary's address, and an administrator has restored its data.
bool is_restored(const Peer& peer);
// The replica has been told to follow a server outside the group, and has its data.
bool has_joined_other_group(const Group& group, const Peer& replica);
// The primary would give way to this server, which has writes that it has lost in a restart.
bool outdoes(const Peer& peer, const Peer& primary);
// The peer has said on its present connection which process it is, and that one is a member.
bool may_order(const Peer& peer);
// The primary answers, but it is a stranger, or it has lost writes that a replica still has.
bool is_unfit(const Peer& primary);
// What the group's primary had when it last served, as far as we know. It has no line if the
// primary died before we got its INFO.
const quorum::History& served_history(const Peer& primary);

}  // namespace banyan::sentinel

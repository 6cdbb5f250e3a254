// Search: finds a member again whose address has changed, by the host name that it announces.
//
// A node with a new address tells the others itself, but it cannot if their addresses have changed
// as well. So a member that does not answer is also called by its name, on a link of its own; the
// attempts at its last address go on meanwhile. Without a name, only an address at which another
// node has answered is tried again in this way.
//
// Invariants   An answer counts only if it has the id of the member. Any other changes nothing, so
//              a name may be outdated, or shared by several nodes. A search sends one ping only.
// Threads      None.
// Failure      A search that fails is repeated, less and less often.
#pragma once

#include "protocols/cluster/state.h"

namespace banyan::cluster {

void keep_searching(Step& step);  // each tick
// These return false if the link is not that of a search.
bool on_search_event(const Connected& event, Step& step);
bool on_search_event(const Closed& event, Step& step);
bool on_search_event(const Received& event, Step& step);

}  // namespace banyan::cluster

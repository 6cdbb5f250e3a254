// Election: a replica asks the voters to let it replace its primary, which has failed, has
// vanished (vanished.h) or hands over.
//
//   none --the primary has failed--> waiting --its turn--> storing --the epoch is on disk--> asking
//     asking --a majority votes for it--> primary    asking --no winner--> storing, a new epoch
//
// Invariants   A voter votes once per epoch, and sends its vote only when it is on disk. A vote
//              counts for the epoch that it names, once per voter. A replica without a complete
//              copy of its primary's data never takes over. A voter that is in touch with a primary
//              votes for no replacement, unless that primary asks for it. The delay before a
//              candidate starts depends on how many replicas have more data and on how many
//              primaries have failed, so that candidates rarely split the votes.
// Threads      None.
#pragma once

#include "protocols/cluster/state.h"

namespace banyan::cluster {

void run_election(Step& step);
// Asks one node for its vote, while an election is in progress. A node that was not connected has
// missed the request.
void request_vote(const Node& node, Step& step);
// If the voter does not know yet that the primary has failed, it reconsiders the request for a
// while.
void on_vote_request(Node& candidate, const Header& header, Step& step);
void judge_requests(Step& step);  // each tick
void on_vote(const Node& voter, const Header& header, Step& step);
void tell_votes(Step& step);  // those that are on disk

}  // namespace banyan::cluster

// Handover (CLUSTER FAILOVER): a replica takes the place of a working primary without losing data.
//
//   1. The replica sends MFSTART to its primary.
//   2. The primary pauses writes, and sends its final offset.
//   3. When the replica has reached that offset, it starts an election, in which voters vote though
//      the primary has not failed.
//
// A primary that shuts down, or is behind (comeback.h), requests a handover with the same message
// (Redis servers ignore it).
//
// Invariants   The primary sends its offset only after writes have stopped. The primary's pause
//              outlasts the replica's attempt. After a failed attempt it accepts writes only when a
//              majority has confirmed again that it was not replaced.
// Threads      None.
// Failure      Each side gives up after its own timeout.
#pragma once

#include "protocols/cluster/state.h"

namespace banyan::cluster {

enum class HandoverKind : std::uint8_t {
  agreed,    // with the primary
  forced,    // without it: what it has not sent is lost
  takeover,  // without a vote: other nodes may decide differently
};

Result<> start_handover(HandoverKind kind, Step& step);
// Each tick, until the primary answers: it may not know yet that we are its replica.
void ask_for_handover(Step& step);
// The replica with the most data among those that can take our place, or nullptr.
const Node* find_heir(const State& state);
// Asks that replica. False when there is none.
bool offer_handover(Step& step);
// Each tick: asks the primary that we replace whether it still pauses writes.
void ask_if_quiet(Step& step);
void on_quiet(const Node& sender, Step& step);
void on_handover_request(const Node& sender, Step& step);
void on_paused(std::uint64_t offset, Step& step);
void on_paused_primary(const Header& header, Step& step);
void run_handover(Step& step);

}  // namespace banyan::cluster

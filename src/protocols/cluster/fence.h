// Fence: a primary that is cut off stops serving after kFenceLength, so that a replica may take its
// place long before node_timeout when its machine has vanished (vanished.h).
//
// Only a primary's *deputies* may replace it early. They are replicas that it has appointed, for
// kDeputyTerm at a time. While it has deputies, it serves only if all of them, or a majority of the
// voters, have *vouched* for it within kFenceLength. So frozen voters do not stop a primary whose
// replicas answer, and a frozen replica does not stop one whose voters answer. The voters are asked
// only while a deputy is late, so a calm cluster has no traffic for this outside its shards.
//
// Vocabulary   Every answer to a ping vouches, from the time when the ping was sent, unless it
//              *disowns* the primary. Servers that know nothing of this never vote early, so their
//              answers vouch, too.
// Invariants   A node helps to replace a primary early only when it has not heard from it for
//              longer than kFenceLength. A voter disowns a primary for kDisowning after such a
//              vote, and after its own start. A primary dismisses a deputy only when a majority has
//              vouched after the end of the term, and starts with all its replicas as deputies.
// Threads      None.
// Failure      When the fence has closed, clients wait. They are refused when the machines of too
//              many voters have vanished, or when the lease of node_timeout is over.
#pragma once

#include "protocols/cluster/state.h"
#include "protocols/quorum/rounds.h"

namespace banyan::cluster {

// The difference allows for clocks that run at different speeds.
inline constexpr Duration kFenceLength = quorum::kVanishedAfter - 100ms;
inline constexpr Duration kDeputyTerm = 10s;
inline constexpr Duration kDisowning = 4s;
// From the request for early votes until the winner must be known, if it is to serve at once.
inline constexpr Duration kEarlyVoteLasts = kDisowning - quorum::kVanishedAfter;
static_assert(kFenceLength < quorum::kVanishedAfter,
              "a primary must stop serving before it can be replaced");
static_assert(kDisowning > kFenceLength,
              "the fence must close while the voters disown the primary");
static_assert(kEarlyVoteLasts > quorum::kRoundMin, "an early election must have time for a round");
static_assert(kDeputyTerm > quorum::kVanishedAfter + kEarlyVoteLasts,
              "a deputy must stay one until it has won");

// What an earlier process may have promised.
void restore_fence(State& state, Instant now);
// Each tick: appoints and dismisses deputies, and pings the nodes whose answers we need.
void keep_fence(Step& step);
// `node` has answered the ping that was sent at `node.answered_at`.
void on_fence_answer(Node& node, const Marks& marks, Step& step);

}  // namespace banyan::cluster

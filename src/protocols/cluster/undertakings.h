// Undertakings: what a node has begun and not finished: elections, votes, handovers, grants.
//
// Threads      None; values.
#pragma once

#include <map>

#include "protocols/cluster/events.h"
#include "protocols/quorum/promises.h"

namespace banyan::cluster {

struct Election {
  enum class State : std::uint8_t { none, waiting, storing, asking };
  State state = State::none;
  Instant asked_replicas_at{};  // how much data they have
  AwakeInstant start{};         // of the votes; then of the next round
  int round = 0;
  std::size_t rank = 0;
  Epoch epoch{};
  quorum::Promises::Number promise = 0;
  std::vector<NodeId> votes{};
  std::map<Epoch, AwakeInstant> asked_at{};  // of each round
  Duration answer_time{};                    // that voters have taken, at most
  std::optional<Instant> asked_early_at{};   // this round is an early one: see vanished.h
};

struct EarlyWin {  // see fence.h
  Instant votes_last_until{};
  Instant fenced_until{};             // the end of our term as a deputy
  std::optional<Instant> known_at{};  // to a majority without us
};

struct Behind {  // see comeback.h
  Instant since{};
  Instant offers_at{}, complains_at{};  // next
};

struct Handover {  // CLUSTER FAILOVER: the primary's side, or the replica's
  std::optional<Instant> until{};
  NodeId replica{};                       // the replica that asks for it
  std::optional<std::uint64_t> offset{};  // behind which nothing is written
  bool can_start = false;
  // The primary has offered its place because it has lost data. No person has ordered that, and
  // writes may be lost.
  bool is_inheritance = false;
};

struct PendingVote {
  quorum::Promises::Number promise = 0;
  Epoch epoch{};
  NodeId candidate;
  bool is_forced = false;
  bool is_early = false;
};

// A request that was refused for a reason that may disappear while the candidate still waits.
struct VoteRequest {
  NodeId candidate;
  Header header;
  Instant until{};
};

// Our slots, on their way to a node that has all their data.
struct Grant {
  NodeId to;
  Epoch epoch{};  // tells one from the next
  SlotSet slots{};
  quorum::Promises::Number promise = 0;
};
struct Expected {  // a grant; without slots: none
  NodeId from{};
  SlotSet slots{};
};
struct Adopted {  // ours, but not served until a majority has heard of it
  NodeId from;
  SlotSet slots{};
  quorum::Promises::Number promise = 0;
  std::optional<Instant> told_at{};
};

}  // namespace banyan::cluster

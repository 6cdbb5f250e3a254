// The search over all short sequences of events (sequence.h), and the world of long random ones.
//
// A deployment cannot be copied, so the search forks the process at each event. Sequences that end
// in the same state are concluded and continued only once. The search completes each depth before
// it begins the next, so its findings are as short as possible.
//
// Threads   None; the caller must have no other thread.
#pragma once

#include "sim/worlds/histories/sequence.h"

namespace banyan::sim::histories {

struct SearchReport {
  std::uint64_t sequences = 0;  // that were played
  std::uint64_t states = 0;     // that were concluded
  std::uint64_t findings = 0;
  unsigned depth = 0;  // up to which all sequences were tried
};

// Prints each finding. A sequence with a finding is not continued.
// It ends early when `limit` of real time has passed.
SearchReport search(const Setup& setup, unsigned depth, std::chrono::seconds limit);
// `events`: as the search prints them. The error contains the logs of the servers.
Result<> replay(const Setup& setup, Bytes events, bool trace);
Result<> run_random_sequence(std::uint64_t seed, bool trace);

}  // namespace banyan::sim::histories

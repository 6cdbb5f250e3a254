// Implements CLIENT POSITION and READ-AFTER for a client whose commands use several connections.
//
// How it works  No single connection knows the client's last write, so the position is the end of
//               the primary's log. If that primary may lack the write, the result is a position
//               that no server confirms. READ-AFTER goes to the primary and counts as a write. A
//               client that sees its own writes on replicas therefore also sees all writes up to
//               the position.
// Threads       Only the event loop's thread.
// Failure       With several groups, both commands return an error, because each group has its own
//               replication history.
#pragma once

#include <span>

#include "client/make_command.h"

namespace banyan::client {

inline bool concerns_position(const CommandFacts& facts) {
  return facts.first_key == 0 &&
         (facts.name == "client|position" || facts.name == "client|read-after");
}

// The contract is that of run_command().
Router::Ticket run_for_position(Router& router, const CommandFacts& facts,
                                std::span<const Bytes> words, const CallOptions& options,
                                Answer& answer);

}  // namespace banyan::client

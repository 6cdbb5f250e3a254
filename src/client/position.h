// CLIENT POSITION and READ-AFTER for a client whose commands take several connections.
//
// How it works  No single connection knows the client's last write, so the position is the end of
//               the primary's log. If that primary may lack the write, it is a position that no
//               server confirms. READ-AFTER goes to the primary, and counts as a write: a client
//               that finds its own writes on replicas then finds all up to the position, too.
// Threads       The loop's.
// Failure       With several groups both are errors: each group has a history of its own.
#pragma once

#include <span>

#include "client/make_command.h"

namespace banyan::client {

inline bool concerns_position(const CommandFacts& facts) {
  return facts.first_key == 0 &&
         (facts.name == "client|position" || facts.name == "client|read-after");
}

// As run_command().
Router::Ticket run_for_position(Router& router, const CommandFacts& facts,
                                std::span<const Bytes> words, const CallOptions& options,
                                Answer& answer);

}  // namespace banyan::client

// Commands that any server can answer, and that are harmless to repeat. In a ring, such a command
// leaves a server that stalls, because no failover would come to its aid.
//
// Threads      The loop's.
// Failure      The command fails at its timeout if no server answers.
#pragma once

#include "client/command_facts.h"
#include "client/router.h"

namespace banyan::client {

inline bool is_ring(const Router& router) {
  return !router.has_one_group() && !router.deployment().has_slots();
}

// `facts` may be null.
inline bool suits_any_server(const CommandFacts* facts) {
  return facts != nullptr && facts->first_key == 0 && facts->spread == Spread::none &&
         is_harmless(*facts);
}

// Is like Router::start(), for a read-only command without a place. It cannot be cancelled, and the
// Router must not be destroyed before it has ended while the loop still runs.
void ask_any_server(Loop& loop, Router& router, Command command, Answer& answer);

}  // namespace banyan::client

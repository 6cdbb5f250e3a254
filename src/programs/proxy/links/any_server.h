// Runs commands that any server can answer and that are harmless to repeat. In a ring, such a
// command moves to another server when its own server stalls, because a ring has no failover that
// would replace that server.
//
// Threads      Only the event loop's thread.
// Failure      The command fails at its timeout if no server answers.
#pragma once

#include "client/facts/command_facts.h"
#include "client/router.h"

namespace banyan::proxy {

inline bool is_ring(const client::Router& router) {
  return !router.has_one_group() && !router.deployment().has_slots();
}

// `facts` may be null.
inline bool suits_any_server(const client::CommandFacts* facts) {
  return facts != nullptr && facts->first_key == 0 && facts->spread == client::Spread::none &&
         is_harmless(*facts);
}

// Works like Router::start() for a read-only command that has no place. The command cannot be
// cancelled. While the loop still runs, the Router must not be destroyed before the command ends.
void ask_any_server(Loop& loop, client::Router& router, client::Command command,
                    client::Answer& answer);

}  // namespace banyan::proxy

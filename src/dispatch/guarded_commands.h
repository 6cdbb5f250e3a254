// Decides which commands and replies of a client go through its WriteGuard.
//
// Vocabulary   A command is *guarded* if it may write, whether or not it changes anything this
//              time. For example, the reply to a repeated SADD confirms the first one.
// Invariants   Every reply of a client with a guard goes through pass_reply() once it is complete,
//              whether that is at once, after a wait for keys, or from another thread.
// Threads      The client's worker's, inside the gate.
#pragma once

#include "commands/spec.h"
#include "dispatch/client_state.h"
#include "resp/output.h"

namespace banyan::dispatch {

// `flags` are those of the spec, or those that the command's script has declared.
bool may_write(const commands::CommandSpec& spec, commands::Flag flags);
// EXEC is guarded if one of its commands is, unless it will run none of them.
bool is_guarded(const ClientState& state, const commands::CommandSpec& spec);
// Before each command of a client that has a guard.
void begin_guarded(commands::Session& session, const commands::CommandSpec& spec);
// Called when the reply to the client's current command is complete. Writes the reply to `output`,
// or returns false if the guard holds it back.
bool pass_reply(commands::Session& session, Bytes reply, resp::Output& output);

}  // namespace banyan::dispatch

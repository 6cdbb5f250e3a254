// How an active site marks the writes that create a key or field (expiry.h).
//
// Threads   See commands::Call.
#pragma once

#include "commands/call.h"
#include "protocols/active/lifetime_marks.h"

namespace banyan::active {

// Returns false for a command that cannot create a key, or that is logged as replacing it.
bool may_create(const commands::CommandSpec& spec);
// Call this before the command runs. Returns what the command creates if it succeeds.
Beginning beginning_of(commands::Call& call);
// Call this after the command has given its effects.
void mark_beginning(commands::Call& call, Beginning beginning);

}  // namespace banyan::active

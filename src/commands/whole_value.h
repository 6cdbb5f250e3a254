// Logs a value instead of the command that made it. Replicas, files and relay targets may belong to
// any version of Redis or Valkey, and not all of them know every command and option.
//
// Threads   See Call.
#pragma once

#include "commands/call.h"

namespace banyan::commands {

// DEL, and the commands that make `entry` with its expiry.
void log_as_commands(Call& call, const store::Entry& entry);

}  // namespace banyan::commands

// Runs the slices of a long command (commands/long_command.h). If the first one is not enough, the
// client is blocked, and the others run in later turns of the same worker.
//
// Threads   The worker of the client.
#pragma once

#include "commands/call.h"

namespace banyan::node {

// Whether the command is part of a transaction or a script, which nothing may interrupt.
bool must_not_wait(const commands::Call& call);

Result<> run_in_slices(commands::Call& call, std::shared_ptr<commands::LongCommand> command);

}  // namespace banyan::node

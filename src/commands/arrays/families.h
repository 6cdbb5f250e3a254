// The commands for arrays. Their replies and errors are those of Redis 8.8.
//
// Threads   None; constant tables.
#pragma once

#include "commands/spec.h"

namespace banyan::arrays {

commands::Family changing_commands();
commands::Family reading_commands();
commands::Family aggregating_commands();
commands::Family searching_commands();

}  // namespace banyan::arrays

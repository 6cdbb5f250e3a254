// The commands for suggestions, which are keys of their own and need no index.
//
// Threads   None; a constant table.
#pragma once

#include "commands/spec.h"

namespace banyan::suggestions {

commands::Family suggestion_commands();

}  // namespace banyan::suggestions

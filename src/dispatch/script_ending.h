// Terminates running scripts on behalf of another client or of a shutdown.
//
// Threads   Any worker's, inside the gate.
#pragma once

#include "dispatch/shared.h"

namespace banyan::dispatch {

// SCRIPT KILL and FUNCTION KILL: terminates the scripts or functions that run on any worker of the
// node.
Result<> end_script(Shared& shared, bool is_function);
// Used when the node shuts down without saving its data.
void end_all_scripts(Shared& shared);

}  // namespace banyan::dispatch

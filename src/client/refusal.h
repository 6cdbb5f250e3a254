// Refusals: the errors by which a server says that a command has not run, and that another server
// will run it, or the same one later.
//
// Threads   A pure function.
#pragma once

#include "base/bytes.h"

namespace banyan::client {

// `error` is without its '-' and its line end. A script can answer any error after it has written:
// for scripts, only the exact texts of servers count, and not their first words.
bool is_refusal(Bytes error, bool has_slots, bool is_of_script);

}  // namespace banyan::client

// The commands for t-digests.
//
// Threads   None; a constant table.
#pragma once

#include "commands/spec.h"

namespace banyan::t_digests {

commands::Family t_digest_commands();

}  // namespace banyan::t_digests

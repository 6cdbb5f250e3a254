// The families of commands on vector sets, as Redis 8 has them.
#pragma once

#include "commands/spec.h"

namespace banyan::vector_commands {

commands::Family changing_commands();
commands::Family reading_commands();
commands::Family similarity_commands();

}  // namespace banyan::vector_commands

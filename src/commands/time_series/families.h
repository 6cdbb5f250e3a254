// The commands on single time series. Those that find series by their labels need the node.
//
// Threads   None; constant tables.
#pragma once

#include "commands/spec.h"

namespace banyan::series_commands {

commands::Family writing_commands();
commands::Family reading_commands();
commands::Family rule_commands();

}  // namespace banyan::series_commands

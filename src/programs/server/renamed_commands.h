// The lines `rename-command` of a configuration.
//
// Threads   The main one, before the node serves.
#pragma once

#include <span>

#include "commands/registry.h"
#include "config/settings.h"

namespace banyan::server {

// Operators hide commands so. An error names the first line that cannot be carried out, since a
// command that was to be hidden must not be served.
Result<> rename_commands(std::span<const config::RenamedCommand> renamed,
                         commands::Registry& registry);

}  // namespace banyan::server

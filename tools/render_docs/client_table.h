// The table of the client library, client/facts/command_facts.h, as the command tables have it.
#pragma once

#include <string>

#include "commands/registry.h"

namespace banyan {

std::string render_client_table(const commands::Registry& registry);

}  // namespace banyan

// The table by which a proxy checks the rights of users, users/catalog/command_table.inc: of
// each command, what ACL rules and key specs say.
#pragma once

#include <string>

#include "commands/registry.h"

namespace banyan {

std::string render_proxy_table(const commands::Registry& registry);

}  // namespace banyan

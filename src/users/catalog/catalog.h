// The commands of a server without their handlers, for programs that read or apply the rules of
// users but run no commands. ./dev docs generates the table from the server's own.
//
// Threads   Any; the table is immutable.
#pragma once

#include <span>

#include "commands/registry.h"

namespace banyan::users {

std::span<const commands::Family> catalog();

}  // namespace banyan::users

// In Lua 5.1, a backslash before any other character than its few escapes means that character:
// scripts have 'a\.b' and '\-'. LuaJIT refuses those, and gives \x, \u and \z a meaning.
//
// Threads   Pure functions.
#pragma once

#include <string>

#include "base/bytes.h"

namespace banyan::scripts {

// The same code without those backslashes.
std::string with_plain_escapes(Bytes code);

}  // namespace banyan::scripts

// The Lua code that is put in front of each script of a pinned client (key_prefix.h). The script
// sees the client's own names in KEYS and in replies, and its commands get the prefix.
//
// Invariants   The preamble has no line end, so that errors name the script's own lines.
// Threads      A pure function.
#pragma once

#include <string>

namespace banyan::proxy {

// The script must be given two more keys at the end, which it does not see.
std::string make_script_preamble(const std::string& prefix);

}  // namespace banyan::proxy

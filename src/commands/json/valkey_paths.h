// Which paths valkey-json reads as we do.
//
// Threads   None; pure functions.
#pragma once

#include "data/json_path/selector.h"

namespace banyan::json_commands {

// Returns true if the path certainly matches the same values of this document there.
bool valkey_matches_alike(documents::Value root, const json_path::Path& path);

// Returns true if valkey-json can parse the result of documents::path_of() for the location.
bool valkey_can_address(Bytes location);

// valkey-json reads the name of a new member as a part of a JSON pointer.
inline bool valkey_can_add(Bytes spelling) { return spelling.find_first_of("/~") == Bytes::npos; }

// valkey-json cuts a string at its first zero byte when it appends to it.
inline bool may_have_zero_byte(Bytes spelling) { return spelling.contains("\\u0000"); }

}  // namespace banyan::json_commands

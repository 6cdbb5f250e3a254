// Commands of the modules of Redis that Banyan lacks, such as those of later versions. The server
// accepts their names in the rules of users, and the client routes them to servers that have them.
#pragma once

#include <algorithm>
#include <array>

#include "base/bytes.h"

namespace banyan::resp {

// All names are in lower case.
inline bool is_command_of_module_type(Bytes name) {
  return name.starts_with("json.") || name.starts_with("tdigest.") || name.starts_with("ts.");
}

inline bool is_foreign_command(Bytes name) {
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz._") != Bytes::npos) return false;
  return is_command_of_module_type(name) || name.starts_with("ft.");
}

// Whether the command is one of those whose first argument is their only key.
inline bool has_its_key_first(Bytes name) {
  constexpr auto kWithOtherKeys =
      std::to_array<Bytes>({"ts.nrange", "ts.nrevrange", "ts.querylabels"});
  return is_command_of_module_type(name) && std::ranges::count(kWithOtherKeys, name) == 0;
}

}  // namespace banyan::resp

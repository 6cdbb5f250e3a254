// Commands of Redis 8 for types of data that Banyan lacks: arrays, and the types of the modules
// that come with it. The server accepts their names in the rules of users, and the client routes
// them to servers that have them.
#pragma once

#include <algorithm>
#include <array>

#include "base/bytes.h"

namespace banyan::resp {

// All names are in lower case.
inline bool is_array_command(Bytes name) {
  constexpr auto kNames =
      std::to_array<Bytes>({"arcount", "ardel", "ardelrange", "arget", "argetrange", "argrep",
                            "arinfo", "arinsert", "arlastitems", "arlen", "armget", "armset",
                            "arnext", "arop", "arring", "arscan", "arseek", "arset"});
  return std::ranges::find(kNames, name) != kNames.end();
}

inline bool is_command_of_module_type(Bytes name) {
  return name.starts_with("json.") || name.starts_with("tdigest.") || name.starts_with("ts.");
}

inline bool is_foreign_command(Bytes name) {
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz._") != Bytes::npos) return false;
  return is_array_command(name) || is_command_of_module_type(name) || name.starts_with("ft.");
}

// Whether the command is one of those whose first argument is their only key.
inline bool has_its_key_first(Bytes name) {
  constexpr auto kWithOtherKeys =
      std::to_array<Bytes>({"tdigest.merge", "ts.createrule", "ts.deleterule", "ts.madd", "ts.mget",
                            "ts.mrange", "ts.mrevrange", "ts.queryindex"});
  return is_array_command(name) ||
         (is_command_of_module_type(name) &&
          std::ranges::find(kWithOtherKeys, name) == kWithOtherKeys.end());
}

}  // namespace banyan::resp

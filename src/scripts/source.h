// Parses the first line of a script, such as `#!lua flags=no-writes,allow-oom`, or of a function
// library, such as `#!lua name=mylib`.
//
// Threads   Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::scripts {

enum class Trait : std::uint8_t {
  none = 0,
  no_writes = 1,
  allow_oom = 2,
  allow_stale = 4,
  no_cluster = 8,
  allow_cross_slot_keys = 16,
  // The script has no such first line, so its commands are checked as they run, as before Redis 7.
  undeclared = 32,
};
constexpr Trait operator|(Trait a, Trait b) {
  return static_cast<Trait>(static_cast<std::uint8_t>(a) | static_cast<std::uint8_t>(b));
}
constexpr bool has(Trait set, Trait trait) {
  return (static_cast<std::uint8_t>(set) & static_cast<std::uint8_t>(trait)) != 0;
}

struct NamedTrait {
  std::string_view name;
  Trait trait;
};
inline constexpr NamedTrait kTraits[] = {{"no-writes", Trait::no_writes},
                                         {"allow-oom", Trait::allow_oom},
                                         {"allow-stale", Trait::allow_stale},
                                         {"no-cluster", Trait::no_cluster},
                                         {"allow-cross-slot-keys", Trait::allow_cross_slot_keys}};
// Returns Trait::none if no flag has this name.
Trait find_trait(std::string_view name);

// A function that a library has registered.
struct Function {
  std::string name;
  std::optional<std::string> description;
  Trait traits = Trait::none;
  int reference = 0;  // valid in the interpreter that has loaded the library
};

struct Source {
  Bytes code;  // omits the first line but keeps its line break, so line numbers match
  Trait traits = Trait::undeclared;
};
Result<Source> read_script(Bytes text);

// The name by which EVALSHA calls a script: SHA-1 of its text, in hexadecimal.
std::string script_digest(Bytes text);

struct LibrarySource {
  std::string name;
  Bytes code;
};
Result<LibrarySource> read_library(Bytes text);
// The names of libraries and functions consist of letters, digits and underscores.
bool is_valid_name(std::string_view name);

}  // namespace banyan::scripts

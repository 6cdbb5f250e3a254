// IndexCommand: a command that gives the definition of a search index, or an alias, from a file.
//
// Threads   None; a value.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace banyan::persist {

struct IndexCommand {
  std::uint64_t database = 0;
  std::vector<std::string> words;
};

}  // namespace banyan::persist

// Which changes are passed on.
//
// Threads   None; pure functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "changes/change.h"

namespace banyan::changes {

struct Filter {
  std::vector<std::string> keys = {};     // patterns as of KEYS; empty: all keys
  std::set<std::int64_t> databases = {};  // empty: all

  bool wants_key(std::int64_t database, Bytes key) const;
  // Also a command without keys (FLUSHALL, PUBLISH), and one that changes a single wanted key.
  bool wants(const Command& command) const;
};

}  // namespace banyan::changes

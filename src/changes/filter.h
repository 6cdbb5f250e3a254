// Filter: selects the keys that are passed on.
//
// Threads   None; pure functions.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "changes/changed_keys.h"

namespace banyan::changes {

struct Filter {
  std::vector<std::string> keys = {};     // glob patterns, as for KEYS; empty: all keys
  std::set<std::int64_t> databases = {};  // empty: all
  // If it is set, a key must also pass this test.
  std::function<bool(Bytes key)> test = {};

  bool wants_database(std::int64_t database) const {
    return databases.empty() || databases.contains(database);
  }
  bool wants_key(const KeyView& key) const;
  // Returns a checksum of the patterns and databases that does not depend on their order. It is
  // empty if there are none.
  std::string checksum() const;
};

}  // namespace banyan::changes

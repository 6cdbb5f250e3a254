#include "changes/filter.h"

#include <algorithm>

#include "base/glob.h"
#include "base/number.h"
#include "changes/changed_keys.h"

namespace banyan::changes {

bool Filter::wants_key(std::int64_t database, Bytes key) const {
  if (!databases.empty() && !databases.contains(database)) return false;
  return keys.empty() || std::ranges::any_of(keys, [&](const std::string& pattern) {
           return glob_match(pattern, key);
         });
}

bool Filter::wants(const Command& command) const {
  if (databases.empty() && keys.empty()) return true;
  const std::vector<KeyIn<Bytes>> changed = changed_keys(command);
  if (!changed.empty())
    return std::ranges::any_of(
        changed, [&](const KeyIn<Bytes>& each) { return wants_key(each.database, each.key); });
  const Bytes name = command.words[0];
  return databases.empty() || databases.contains(command.database) ||
         equals_ignoring_case(name, "flushall") || equals_ignoring_case(name, "swapdb");
}

}  // namespace banyan::changes

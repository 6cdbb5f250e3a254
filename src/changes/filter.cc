#include "changes/filter.h"

#include <fmt/core.h>
#include <xxhash.h>

#include <algorithm>

#include "base/glob.h"

namespace banyan::changes {

bool Filter::wants_key(const KeyView& key) const {
  if (!wants_database(key.database) || (test && !test(key.key))) return false;
  return keys.empty() || std::ranges::any_of(keys, [&](const std::string& pattern) {
           return glob_match(pattern, key.key);
         });
}

std::string Filter::checksum() const {
  if (keys.empty() && databases.empty()) return {};
  std::string text;
  for (const std::string& pattern : std::set(keys.begin(), keys.end()))
    text += fmt::format("{}:{}", pattern.size(), pattern);
  for (const std::int64_t database : databases) text += fmt::format(",{}", database);
  return fmt::format("{:016x}", XXH3_64bits(text.data(), text.size()));
}

}  // namespace banyan::changes

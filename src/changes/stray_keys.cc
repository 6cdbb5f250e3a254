#include "changes/stray_keys.h"

#include <xxhash.h>

#include <vector>

#include "base/check.h"

namespace banyan::changes {

StrayKeys::Hashed StrayKeys::hashed(const KeyView& key) {
  return {XXH3_64bits(key.key.data(), key.key.size()), key.database};
}

void StrayKeys::begin_search() {
  ++searches_;
  copied_.clear();
}

void StrayKeys::end_search() {
  CHECK(searches_ > 0);
  --searches_;
  if (!is_searching()) copied_.clear();
}

void StrayKeys::on_answer(const KeyView& key, bool is_stray) {
  if (const auto found = asked_.find(key); found != asked_.end()) asked_.erase(found);
  if (is_stray && !is_full()) strays_.insert(hashed(key));
  if (!is_searching()) copied_.clear();
}

bool StrayKeys::may_contain(const KeyView& key) const {
  const Hashed name = hashed(key);
  return strays_.contains(name) || (is_searching() && !copied_.contains(name));
}

void StrayKeys::on_copied(const KeyView& key) {
  const Hashed name = hashed(key);
  strays_.erase(name);
  if (is_searching() && copied_.size() < kMax) copied_.insert(name);
}

// The old entries stay, because an entry too many only causes one needless copy.
void StrayKeys::on_swapped(std::int64_t first, std::int64_t second) {
  std::vector<Hashed> swapped;
  for (const auto& [name, database] : strays_)
    if (database == first || database == second)
      swapped.emplace_back(name, database == first ? second : first);
  strays_.insert(swapped.begin(), swapped.end());
  copied_.clear();
}

}  // namespace banyan::changes

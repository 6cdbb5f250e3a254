#include "changes/unsure_keys.h"

#include "base/check.h"

namespace banyan::changes {

void UnsureKeys::insert(const KeyView& key, Entry entry) {
  keys_.emplace(copy_of(key), entry);
  ++counts_[entry.generation];
  requests_.push_back({.key = copy_of(key), .change = entry.change});
}

void UnsureKeys::add(const KeyView& key, std::int64_t change) {
  const auto known = keys_.find(key);
  if (known == keys_.end()) return insert(key, {generation_, change});
  if (change == 0 || change == known->second.change) return;
  known->second.change = change;
  requests_.push_back({.key = known->first, .change = change});
}

void UnsureKeys::add_derived(const KeyView& key, const KeyView& cause) {
  if (contains(key)) return;
  const auto found = keys_.find(cause);
  CHECK(found != keys_.end());
  insert(key, {found->second.generation, 0});
  requests_.push_back({.key = copy_of(cause)});
}

void UnsureKeys::on_swapped(std::int64_t first, std::int64_t second) {
  strays_.on_swapped(first, second);
  std::vector<Key> swapped;
  for (const auto& [key, entry] : keys_)
    if (key.database == first || key.database == second) swapped.push_back(key);
  for (const Key& key : swapped)
    add_derived({key.database == first ? second : first, key.key}, view_of(key));
}

void UnsureKeys::remove(const KeyView& key) {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return;
  const auto count = counts_.find(found->second.generation);
  if (--count->second == 0) counts_.erase(count);
  keys_.erase(found);
}

void UnsureKeys::compare(const KeyView& key) {
  if (not_to_compare_.contains(key)) return;
  not_to_compare_.insert(copy_of(key));
  requests_.push_back({.key = copy_of(key), .use = WantedKey::Use::comparison});
}

void UnsureKeys::look_for(const KeyView& key) {
  if (strays_.on_listed(key))
    requests_.push_back({.key = copy_of(key), .use = WantedKey::Use::existence});
}

// A large key is compared only once. If it kept changing, it would otherwise be read endlessly,
// even while its writers have to wait.
void UnsureKeys::on_compared(const KeyView& key, std::size_t bytes) {
  constexpr std::size_t kLarge = 256UL * 1024;
  const auto found = not_to_compare_.find(key);
  if (found != not_to_compare_.end() && bytes < kLarge) not_to_compare_.erase(found);
}

bool UnsureKeys::is_replaced(const WantedKey& wanted) const {
  if (wanted.change == 0) return false;
  const auto found = keys_.find(wanted.key);
  return found == keys_.end() || found->second.change != wanted.change;
}

bool UnsureKeys::has_generation(std::uint64_t first, std::uint64_t last) const {
  const auto found = counts_.lower_bound(first);
  return found != counts_.end() && found->first <= last;
}

}  // namespace banyan::changes

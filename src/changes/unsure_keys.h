// UnsureKeys: the keys that may differ between the source and the target, and must be read again.
//
// Vocabulary   A *generation* is the time between two marks of the Copier. Each key belongs to the
//              generation in which it became unsure. A key that is computed from an unsure key
//              inherits that key's generation.
// Invariants   Each unsure key has a request, which is either queued here or held by the caller of
//              take_requests().
// Threads      None.
#pragma once

#include <deque>
#include <map>
#include <set>

#include "changes/stray_keys.h"
#include "changes/value_reading.h"

namespace banyan::changes {

class UnsureKeys {
 public:
  bool is_empty() const { return keys_.empty(); }
  std::size_t size() const { return keys_.size(); }
  bool contains(const KeyView& key) const { return keys_.contains(key); }

  // If `change` gives the offset of a change, the new request replaces an earlier one for the key.
  void add(const KeyView& key, std::int64_t change = 0);
  // `key` was computed from `cause`, which is unsure. Both are read again together. Otherwise two
  // keys that are computed from each other would keep each other unsure for ever.
  void add_derived(const KeyView& key, const KeyView& cause);
  // SWAPDB has exchanged the two databases.
  void on_swapped(std::int64_t first, std::int64_t second);
  void remove(const KeyView& key);

  // Requests a comparison, unless one is in progress or an earlier one has found the key to be
  // large.
  void compare(const KeyView& key);
  void on_compared(const KeyView& key, std::size_t bytes);

  // Asks whether the source has a key of the target. The answer is for strays().
  void look_for(const KeyView& key);
  StrayKeys& strays() { return strays_; }

  std::size_t count_requests() const { return requests_.size(); }
  std::deque<WantedKey> take_requests() { return std::exchange(requests_, {}); }
  bool is_replaced(const WantedKey& wanted) const;

  // Ends the current generation, and returns its number.
  std::uint64_t end_generation() { return generation_++; }
  // Whether a key of a generation from `first` to `last` is unsure.
  bool has_generation(std::uint64_t first, std::uint64_t last) const;

 private:
  struct Entry {
    std::uint64_t generation;
    std::int64_t change;
  };

  void insert(const KeyView& key, Entry entry);

  std::map<Key, Entry, KeyOrder> keys_;
  std::map<std::uint64_t, std::size_t> counts_;  // the number of keys in each generation
  std::set<Key, KeyOrder> not_to_compare_;
  StrayKeys strays_;
  std::deque<WantedKey> requests_;
  std::uint64_t generation_ = 1;
};

}  // namespace banyan::changes

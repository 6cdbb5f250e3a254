// StrayKeys: the keys that a target server has and the source does not. A snapshot that does not
// empty the target leaves them there. If the source creates such a key with a command such as INCR
// or RPUSH, the target would build on the old value, so the key must be copied instead.
//
// How it works  The output lists the keys of the target, and the source is asked for each of them.
//               Until all answers have arrived, every key counts as stray unless it has been copied
//               since. Only hashes of the names are kept.
// Threads       None.
#pragma once

#include <set>

#include "changes/changed_keys.h"

namespace banyan::changes {

class StrayKeys {
 public:
  static constexpr std::size_t kMax = 1'000'000;

  void begin_search();
  void end_search();
  // Call this for each key that the scan of the target lists. It returns true if the source has
  // not yet been asked whether it has that key.
  bool on_listed(const KeyView& key) { return asked_.insert(copy_of(key)).second; }
  void on_answer(const KeyView& key, bool is_stray);

  bool may_have_any() const { return is_searching() || !strays_.empty(); }
  bool may_contain(const KeyView& key) const;
  bool is_full() const { return strays_.size() >= kMax; }
  // The key is about to be replaced by the value that the source has.
  void on_copied(const KeyView& key);
  void on_swapped(std::int64_t first, std::int64_t second);

 private:
  using Hashed = std::pair<std::uint64_t, std::int64_t>;  // the name and the database
  static Hashed hashed(const KeyView& key);
  bool is_searching() const { return searches_ > 0 || !asked_.empty(); }

  std::size_t searches_ = 0;
  std::set<Key, KeyOrder> asked_;
  std::set<Hashed> strays_;
  std::set<Hashed> copied_;  // since the search began
};

}  // namespace banyan::changes

// KeyTree: counts keys by their prefixes, which end in ':'. "user:42:name" is in "user:42:", which
// is in "user:".
//
// Invariants   It holds at most kPrefixesMax prefixes, kChildrenMax in one, and kNamesMax names,
//              however many keys there are. A key whose own prefix has no place is counted in the
//              one before, so the counts of what is there are complete.
// Threads      None.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace banyan::dashboard {

class KeyTree {
 public:
  static constexpr std::size_t kPrefixesMax = 100'000, kChildrenMax = 2'000;
  static constexpr std::size_t kNamesMax = 200'000, kNamesPerPrefix = 100, kNameBytesMax = 512;
  static constexpr std::size_t kBiggestMax = 20;

  struct Branch {
    std::int64_t keys = 0, bytes = 0;                          // in it, and in its children
    std::map<std::string, Branch, std::less<>> children = {};  // by what they add to the prefix
    // The keys that are in no child, sorted. If there are too many, these are the first ones.
    std::vector<std::string> names = {};
  };

  void add(Bytes key, std::int64_t bytes = 0);
  // The kBiggestMax keys with the most bytes; the smallest first.
  const std::set<std::pair<std::int64_t, std::string>>& biggest() const { return biggest_; }
  // Null: there is none, or it had no place.
  const Branch* find(Bytes prefix) const;

 private:
  void add_name(std::vector<std::string>& names, Bytes key);

  Branch root_;
  std::set<std::pair<std::int64_t, std::string>> biggest_;
  std::size_t prefixes_ = 0, names_ = 0;
};

}  // namespace banyan::dashboard

// WordLists: the synonyms of the indexes of one database, and its dictionaries for spelling. They
// are a part of the catalog (catalog.h), and reach other servers with it.
//
// How it works  Each word of a dictionary, and each pair of a word and its group of synonyms, is an
//               *item* with a version of its own, and the higher version wins. Concurrent additions
//               are thus united, and a change has only the words that it concerns. A word that was
//               deleted stays as an absent item, until many later ones have been deleted.
// Threads       None; a value.
#pragma once

#include <array>
#include <map>
#include <set>

#include "search/schema/arguments.h"

namespace banyan::search {

inline constexpr std::size_t kListedItemsMax = 1'000'000;
inline constexpr std::size_t kDeletedWordsKept = 10'000;

class WordLists {
 public:
  struct Item {
    bool is_synonym = false;
    std::string list = {};  // the name of the index or of the dictionary
    std::string word = {}, group = {};
    auto operator<=>(const Item&) const = default;
  };
  struct State {
    std::uint64_t version = 0;
    bool is_present = true;
    auto operator<=>(const State&) const = default;
  };
  using Items = std::map<Item, State>;

  const Items& items() const { return items_; }
  const State* find(const Item& item) const;  // null if there is none
  bool has(const Item& item) const { return find(item) != nullptr && find(item)->is_present; }
  // Visits the present items of a list from that with the word of `first` on, while `visit` returns
  // true.
  template <class Visit>
  void visit_from(const Item& first, const Visit& visit) const {
    for (auto each = items_.lower_bound(first); each != items_.end(); ++each) {
      const auto& [item, state] = *each;
      if (item.is_synonym != first.is_synonym || item.list != first.list) return;
      if (state.is_present && !visit(item, state)) return;
    }
  }
  // Returns the other words of all groups that this word is in.
  Words synonyms_of(Bytes index, Bytes word) const;
  // Two indexes with the same synonyms have the same digest, which is 0 if they have none.
  std::uint64_t digest_of(Bytes index) const;

  void put(const Item& item, State state);
  void erase_synonyms(Bytes index, std::uint64_t up_to_version);
  // Keeps the latest kDeletedWordsKept absent items, once there are twice as many.
  void forget_old_deletions();

  // Returns public commands that add the present items, and with `deletes` remove the absent ones.
  // With an index, they add only its synonyms.
  std::vector<Words> as_commands(bool deletes, std::optional<Bytes> index = {}) const;

 private:
  void count(const Item& synonym, bool adds);

  Items items_;
  std::size_t absent_count_ = 0;
  std::set<std::array<std::string, 3>> members_;  // the index, the group and the word
  std::map<std::string, std::uint64_t, std::less<>> digests_;
};

}  // namespace banyan::search

#include "search/schema/word_lists.h"

#include <algorithm>

#include "search/rows/value.h"

namespace banyan::search {

const WordLists::State* WordLists::find(const Item& item) const {
  const auto found = items_.find(item);
  return found != items_.end() ? &found->second : nullptr;
}

Words WordLists::synonyms_of(Bytes index, Bytes word) const {
  if (digest_of(index) == 0) return {};
  std::set<std::string> others;
  visit_from({true, std::string(index), std::string(word)}, [&](const Item& item, State) {
    if (item.word != word) return false;
    for (auto each = members_.lower_bound({item.list, item.group, ""});
         each != members_.end() && (*each)[0] == index && (*each)[1] == item.group; ++each)
      if ((*each)[2] != word) others.insert((*each)[2]);
    return true;
  });
  return {others.begin(), others.end()};
}

std::uint64_t WordLists::digest_of(Bytes index) const {
  const auto found = digests_.find(index);
  return found != digests_.end() ? found->second : 0;
}

void WordLists::count(const Item& synonym, bool adds) {
  std::string both;
  pack_text(both, synonym.group);
  both += synonym.word;
  std::uint64_t& digest = digests_[synonym.list];
  digest ^= hash_bytes(both, kPublicSecret) >> 1;
  if (digest == 0) digests_.erase(synonym.list);
  const std::array member{synonym.list, synonym.group, synonym.word};
  adds ? void(members_.insert(member)) : void(members_.erase(member));
}

void WordLists::put(const Item& item, State state) {
  const auto [place, is_new] = items_.try_emplace(item);
  if (!place->second.is_present) --absent_count_;
  if (!state.is_present) ++absent_count_;
  place->second = state;
  if (is_new && item.is_synonym) count(item, true);
}

void WordLists::forget_old_deletions() {
  if (absent_count_ <= 2 * kDeletedWordsKept) return;
  std::vector<Items::const_iterator> absent;
  for (auto each = items_.begin(); each != items_.end(); ++each)
    if (!each->second.is_present) absent.push_back(each);
  std::ranges::stable_sort(absent, std::greater<>(), [](auto each) { return each->second; });
  for (const auto each : std::span(absent).subspan(kDeletedWordsKept)) items_.erase(each);
  absent_count_ = kDeletedWordsKept;
}

void WordLists::erase_synonyms(Bytes index, std::uint64_t up_to_version) {
  auto each = items_.lower_bound({true, std::string(index)});
  while (each != items_.end() && each->first.list == index) {
    const auto here = each++;
    if (here->second.version > up_to_version) continue;
    count(here->first, false);
    items_.erase(here);
  }
}

std::vector<Words> WordLists::as_commands(bool deletes, std::optional<Bytes> index) const {
  constexpr std::size_t kWordsOfCommand = 10000;
  std::vector<Words> all;
  const auto add = [&all](const Words& head, const std::string& word) {
    if (all.empty() || all.back().size() >= kWordsOfCommand || all.back().size() < head.size() ||
        !std::equal(head.begin(), head.end(), all.back().begin()))
      all.push_back(head);
    all.back().push_back(word);
  };
  // Synonyms are in lower case, so this option keeps the first word from being taken for it.
  for (const auto& [list, group, word] : members_)
    if (list == index.value_or(list))
      add(word == "skipinitialscan" ? Words{"FT.SYNUPDATE", list, group, "SKIPINITIALSCAN"}
                                    : Words{"FT.SYNUPDATE", list, group},
          word);
  for (const bool adds : {true, false})
    for (const auto& [item, state] : items_)
      if (!index && !item.is_synonym && state.is_present == adds && (adds || deletes))
        add({adds ? "FT.DICTADD" : "FT.DICTDEL", item.list}, item.word);
  return all;
}

}  // namespace banyan::search

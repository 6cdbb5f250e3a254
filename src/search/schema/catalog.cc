#include "search/schema/catalog.h"

#include <algorithm>

#include "base/packing.h"
#include "resp/index_writes.h"

namespace banyan::search {
namespace {

void set_alterations(Catalog::Entry& entry, Alterations alterations) {
  entry.alterations = std::make_shared<const Alterations>(std::move(alterations));
  entry.definition = {entry.alterations, &entry.alterations->definition()};
}

Catalog::Entry with_words(Catalog::Entry entry) {
  const auto add = [&](const Words& words) {
    for (const std::string& word : words) pack_text(entry.packed_words, word);
  };
  entry.packed_words.clear();
  if (entry.target) add({"ALIAS", *entry.target});
  if (entry.definition != nullptr) add({"INDEX"});
  if (entry.alterations != nullptr) add(entry.alterations->words());
  if (entry.definition != nullptr) add(entry.definition->words());
  return entry;
}

Catalog::Entry merge_entries(const Catalog::Entry& one, const Catalog::Entry& other) {
  if (other.is_later_than(one)) return merge_entries(other, one);
  if (one.alterations == nullptr || !one.is_later_than(other)) return one;
  Alterations united = *one.alterations;
  united.absorb(other.alterations.get(), other.version);
  Catalog::Entry merged = one;
  set_alterations(merged, std::move(united));
  merged = with_words(std::move(merged));
  return merged.is_later_than(one) ? merged : one;
}

Result<> read_entry_words(Catalog::Entry& entry) {
  std::vector<Bytes> words;
  Unpacker in(entry.packed_words);
  while (!in.is_at_end()) words.push_back(in.text());
  Arguments arguments(words);
  if (arguments.take("INDEX")) {
    if (Arguments(arguments).take("SCORE_FIELD")) {
      TRY(Alterations alterations, Alterations::parse(arguments, entry.version));
      set_alterations(entry, std::move(alterations));
    } else {
      TRY(Definition definition, parse_definition(arguments));
      entry.definition = std::make_shared<const Definition>(std::move(definition));
    }
  } else if (arguments.take("ALIAS")) {
    TRY(entry.target, arguments.text());
  }
  if (!in.is_good() || !arguments.is_at_end()) return fail("an entry of the catalog is damaged");
  return {};
}

void pack_triple(std::string& out, Bytes name, std::uint64_t version, Bytes packed_words) {
  pack_text(out, name);
  pack_number(out, version);
  pack_text(out, packed_words);
}

std::string packed(std::initializer_list<Bytes> words) {
  std::string out;
  for (const Bytes word : words) pack_text(out, word);
  return out;
}

// A deleted word has the form of a dropped name, which version 0.4.0 accepts.
constexpr Bytes kDeletedWordMark{"\0word", 5};

// Returns false if the entry is not one of the lists.
bool read_item(Bytes name, std::uint64_t version, Bytes packed_words,
               const Catalog::ItemFilter& is_wanted, WordLists& lists) {
  if (packed_words.empty() && name.starts_with(kDeletedWordMark)) {
    Unpacker parts(name.substr(kDeletedWordMark.size()));
    const Bytes dictionary = parts.text(), word = parts.text();
    if (parts.is_good() && (!is_wanted || is_wanted(false, dictionary, word)))
      lists.put({false, std::string(dictionary), std::string(word)}, {version, false});
    return parts.is_good();
  }
  Unpacker in(packed_words);
  const Bytes kind = in.text(), word = in.text(), group = in.text();
  const bool is_synonym = kind == "SYNONYM";
  if (!in.is_good() || (!is_synonym && kind != "WORD")) return kind == "DIGEST";
  if (!is_wanted || is_wanted(is_synonym, name, word))
    lists.put({is_synonym, std::string(name), std::string(word), std::string(group)}, {version});
  return true;
}

}  // namespace

Result<Catalog> Catalog::decode(Bytes bytes, const ItemFilter& is_wanted) {
  if (!bytes.starts_with(resp::kCatalogMark)) return fail("this is not a catalog of indexes");
  Catalog catalog;
  for (Unpacker in(bytes.substr(resp::kCatalogMark.size())); !in.is_at_end();) {
    const Bytes name = in.text();
    const std::uint64_t version = in.number(INT64_MAX);
    const Bytes packed_words = in.text();
    if (!in.is_good()) return fail("the catalog of indexes is damaged");
    if (read_item(name, version, packed_words, is_wanted, catalog.word_lists_)) continue;
    Entry entry{.version = version, .packed_words = std::string(packed_words)};
    TRY_DO(read_entry_words(entry));
    if (const auto [first, is_new] = catalog.entries_.emplace(name, entry); !is_new)
      first->second.replaced = std::make_shared<const Entry>(std::move(entry));
  }
  for (const auto& [name, entry] : catalog.entries_)
    catalog.word_lists_.erase_synonyms(name, entry.birth());
  return catalog;
}

std::string Catalog::encode(bool with_replaced) const {
  std::string out(resp::kCatalogMark);
  for (const auto& [name, entry] : entries_) {
    pack_triple(out, name, entry.version, entry.packed_words);
    if (with_replaced && entry.replaced != nullptr)
      pack_triple(out, name, entry.replaced->version, entry.replaced->packed_words);
  }
  for (const auto& [item, state] : word_lists_.items())
    if (state.is_present)
      pack_triple(out, item.list, state.version,
                  packed({item.is_synonym ? "SYNONYM" : "WORD", item.word, item.group}));
    else
      pack_triple(out, std::string(kDeletedWordMark) + packed({item.list, item.word}),
                  state.version, {});
  return out;
}

Catalog Catalog::without_word_lists() const {
  Catalog part;
  part.entries_ = entries_;
  return part;
}

const Catalog::Entry* Catalog::find(Bytes name) const {
  const auto found = entries_.find(name);
  return found != entries_.end() ? &found->second : nullptr;
}

const Catalog::Named* Catalog::find_index(Bytes name) const {
  auto found = entries_.find(name);
  if (found != entries_.end() && found->second.target) found = entries_.find(*found->second.target);
  return found != entries_.end() && found->second.definition != nullptr ? &*found : nullptr;
}

std::string Catalog::encode_about(Bytes name) const {
  Catalog part;
  const Named* const index = find_index(name);
  if (index == nullptr) return part.encode();
  part.entries_ = {*index, *entries_.find(name)};
  std::string out = part.encode();
  if (const std::uint64_t digest = word_lists_.digest_of(index->first))
    pack_triple(out, index->first, digest, packed({"DIGEST"}));
  return out;
}

Catalog Catalog::later_than(const Catalog& other) const {
  Catalog later;
  for (const auto& [name, entry] : entries_) {
    const Entry* const theirs = other.find(name);
    Entry merged = theirs != nullptr ? merge_entries(*theirs, entry) : entry;
    if (theirs == nullptr || merged.is_later_than(*theirs))
      later.entries_.emplace(name, std::move(merged));
  }
  for (const auto& [item, state] : word_lists_.items()) {
    const Entry* const index = !item.is_synonym        ? nullptr
                               : later.find(item.list) ? later.find(item.list)
                                                       : other.find(item.list);
    const WordLists::State* const theirs = other.word_lists_.find(item);
    if ((index == nullptr || state.version > index->birth()) &&
        (theirs == nullptr || state > *theirs))
      later.word_lists_.put(item, state);
  }
  return later;
}

void Catalog::merge(const Catalog& other) {
  bool has_drops = false;
  Catalog later = other.later_than(*this);
  for (auto& [name, entry] : later.entries_) {
    has_drops |= entry.is_dropped();
    word_lists_.erase_synonyms(name, entry.birth());
    entries_[name] = std::move(entry);
  }
  // Deletions are kept until later ones come, because other shards may still have to get them.
  const auto is_deletion = [](const auto& each) { return !each.second.is_present; };
  if (std::ranges::any_of(later.word_lists_.items(), is_deletion))
    word_lists_.forget_old_deletions();
  for (const auto& [item, state] : later.word_lists_.items()) word_lists_.put(item, state);
  if (has_drops && entries_.size() > kDroppedNamesMax) forget_old_drops();
}

void Catalog::forget_old_drops() {
  std::vector<std::pair<std::uint64_t, Bytes>> dropped;
  for (const auto& [name, entry] : entries_)
    if (entry.is_dropped()) dropped.emplace_back(entry.version, name);
  if (dropped.size() <= kDroppedNamesMax) return;
  std::ranges::nth_element(dropped, dropped.begin() + kDroppedNamesMax, std::greater<>());
  for (const auto& [version, name] : std::span(dropped).subspan(kDroppedNamesMax))
    entries_.erase(entries_.find(name));
}

std::uint64_t Catalog::next_version(Bytes name, UnixMs now) const {
  const Entry* const before = find(name);
  return std::min<std::uint64_t>(
      std::max(static_cast<std::uint64_t>(now), before != nullptr ? before->version + 1 : 0),
      INT64_MAX);
}

void Catalog::define(const Catalog& base, Bytes name, Definition definition, UnixMs now) {
  entries_[std::string(name)] =
      with_words({.version = base.next_version(name, now),
                  .definition = std::make_shared<const Definition>(std::move(definition))});
}

void Catalog::alter(const Catalog& base, Bytes name, const Definition& altered, UnixMs now) {
  const Entry& before = *base.find(name);
  Alterations alterations = before.alterations != nullptr
                                ? *before.alterations
                                : Alterations(*before.definition, before.version);
  Entry entry{.version = base.next_version(name, now)};
  alterations.alter(altered, entry.version);
  set_alterations(entry, std::move(alterations));
  entries_[std::string(name)] = with_words(std::move(entry));
}

void Catalog::point(const Catalog& base, Bytes alias, Bytes index, UnixMs now) {
  entries_[std::string(alias)] =
      with_words({.version = base.next_version(alias, now), .target = std::string(index)});
}

// If the earlier drops came from a clock that is ahead, this one must not be forgotten before them.
void Catalog::drop(const Catalog& base, Bytes name, UnixMs now) {
  std::size_t count = 0;
  std::uint64_t latest = 0;
  for (const auto& [other, entry] : base.entries_)
    if (entry.is_dropped()) ++count, latest = std::max(latest, entry.version);
  std::uint64_t least = count < kDroppedNamesMax ? 0 : std::min(latest + 1, 0UL + INT64_MAX);
  base.word_lists_.visit_from({true, std::string(name)},
                              [&least](const auto&, WordLists::State state) {
                                return least = std::max(least, state.version), true;
                              });
  entries_[std::string(name)] = {.version = std::max(base.next_version(name, now), least)};
}

bool Catalog::list(const Catalog& base, const WordLists::Item& item, bool is_present, UnixMs now) {
  if (base.word_lists_.has(item) == is_present || word_lists_.find(item) != nullptr) return false;
  const WordLists::State* const before = base.word_lists_.find(item);
  const std::uint64_t least = item.is_synonym     ? base.next_version(item.list, now)
                              : before != nullptr ? before->version + 1
                                                  : 0;
  word_lists_.put(
      item, {std::min<std::uint64_t>(std::max(least, static_cast<std::uint64_t>(now)), INT64_MAX),
             is_present});
  return true;
}

void Catalog::set_replaced(const Catalog& base) {
  for (auto& [name, entry] : entries_) {
    Entry before = base.find(name) != nullptr ? *base.find(name) : Entry();
    before.replaced = nullptr;
    entry.replaced = std::make_shared<const Entry>(std::move(before));
  }
}

}  // namespace banyan::search

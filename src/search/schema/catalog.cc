#include "search/schema/catalog.h"

#include <algorithm>

#include "base/packing.h"
#include "resp/index_writes.h"

namespace banyan::search {
namespace {

Result<> read_entry_words(Catalog::Entry& entry) {
  std::vector<Bytes> words;
  Unpacker in(entry.packed_words);
  while (!in.is_at_end()) words.push_back(in.text());
  Arguments arguments(words);
  if (arguments.take("INDEX")) {
    TRY(Definition definition, parse_definition(arguments, true));
    entry.definition = std::make_shared<const Definition>(std::move(definition));
  } else if (arguments.take("ALIAS")) {
    TRY(entry.target, arguments.text());
  }
  if (!in.is_good() || !arguments.is_at_end()) return fail("an entry of the catalog is damaged");
  return {};
}

}  // namespace

Result<Catalog> Catalog::decode(Bytes bytes) {
  if (!bytes.starts_with(resp::kCatalogMark)) return fail("this is not a catalog of indexes");
  Catalog catalog;
  for (Unpacker in(bytes.substr(resp::kCatalogMark.size())); !in.is_at_end();) {
    const Bytes name = in.text();
    Entry entry{.version = in.number(INT64_MAX), .packed_words = std::string(in.text())};
    if (!in.is_good()) return fail("the catalog of indexes is damaged");
    TRY_DO(read_entry_words(entry));
    catalog.entries_.emplace(name, std::move(entry));
  }
  return catalog;
}

std::string Catalog::encode() const {
  std::string out(resp::kCatalogMark);
  for (const auto& [name, entry] : entries_) {
    pack_text(out, name);
    pack_number(out, entry.version);
    pack_text(out, entry.packed_words);
  }
  return out;
}

const Catalog::Named* Catalog::find_index(Bytes name) const {
  auto found = entries_.find(name);
  if (found != entries_.end() && found->second.target) found = entries_.find(*found->second.target);
  return found != entries_.end() && found->second.definition != nullptr ? &*found : nullptr;
}

Catalog Catalog::about(Bytes name) const {
  Catalog part;
  if (const Named* const index = find_index(name)) part.entries_ = {*index, *entries_.find(name)};
  return part;
}

Catalog Catalog::later_than(const Catalog& other) const {
  Catalog later;
  for (const auto& [name, entry] : entries_)
    if (const auto theirs = other.entries_.find(name);
        theirs == other.entries_.end() || entry.is_later_than(theirs->second))
      later.entries_.emplace(name, entry);
  return later;
}

void Catalog::merge(const Catalog& other) {
  for (auto& [name, entry] : other.later_than(*this).entries_) entries_[name] = std::move(entry);
  forget_old_drops();
}

void Catalog::forget_old_drops() {
  std::vector<std::pair<std::uint64_t, std::string>> dropped;
  for (const auto& [name, entry] : entries_)
    if (entry.is_dropped()) dropped.emplace_back(entry.version, name);
  std::ranges::sort(dropped, std::greater<>());
  for (std::size_t i = kDroppedNamesMax; i < dropped.size(); ++i) entries_.erase(dropped[i].second);
}

void Catalog::put(const Catalog& base, Bytes name, Entry entry, const Words& words) {
  if (const auto before = base.entries_.find(name); before != base.entries_.end())
    entry.version = std::max(entry.version, before->second.version + 1);
  entry.version = std::min<std::uint64_t>(entry.version, INT64_MAX);
  for (const std::string& word : words) pack_text(entry.packed_words, word);
  entries_[std::string(name)] = std::move(entry);
}

void Catalog::define(const Catalog& base, Bytes name, Definition definition, UnixMs now) {
  Words words = definition.words();
  words.insert(words.begin(), "INDEX");
  put(base, name,
      {.version = static_cast<std::uint64_t>(now),
       .definition = std::make_shared<const Definition>(std::move(definition))},
      words);
}

void Catalog::point(const Catalog& base, Bytes alias, Bytes index, UnixMs now) {
  put(base, alias, {.version = static_cast<std::uint64_t>(now), .target = std::string(index)},
      {"ALIAS", std::string(index)});
}

void Catalog::drop(const Catalog& base, Bytes name) { put(base, name, {}, {}); }

}  // namespace banyan::search

#include "search/schema/losses.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace banyan::search {
namespace {

bool has_options(const Catalog::Entry& entry, const Definition& of) {
  return entry.definition != nullptr && entry.definition->has_options_of(of);
}

// `seen` is what the author of the rival entry had replaced, or null if that is unknown.
void add_losses(const std::string& name, const Catalog::Entry& kept, const Catalog::Entry& loser,
                const Catalog::Entry* seen, std::vector<Loss>& losses) {
  const auto add = [&](const std::string& field, const Words& words) {
    losses.push_back({name, field, fmt::format("{}", fmt::join(words, " ")), seen != nullptr});
  };
  const Catalog::Entry& known = seen != nullptr ? *seen : kept;
  if (loser.is_dropped() && !kept.is_dropped() && !known.is_dropped() &&
      known.version < loser.version)
    add("", {"DROP"});
  if (loser.target && loser.target != kept.target && loser.target != known.target)
    add("", {"ALIAS", *loser.target});
  if (loser.definition == nullptr) return;
  std::vector<Field> lost = loser.definition->fields;
  bool is_whole = true;
  for (const Catalog::Entry* const other : {&kept, &known}) {
    if (!has_options(*other, *loser.definition)) continue;
    is_whole = false;
    std::erase_if(lost, [&](const Field& field) {
      return std::ranges::count(other->definition->fields, field) > 0;
    });
  }
  if (is_whole) return add("", loser.definition->words());
  for (const Field& field : lost) add(field.name, field.words());
}

// An alias loses if its index is dropped concurrently.
void add_lost_aliases(const Catalog& held, const Catalog& news, std::vector<Loss>& losses) {
  const auto result = [&](Bytes name) {
    return news.find(name) ? news.find(name) : held.find(name);
  };
  for (const Catalog* const catalog : {&held, &news})
    for (const auto& [name, entry] : catalog->entries()) {
      if (!entry.target || result(name) != &entry) continue;
      const Catalog::Entry* const index = result(*entry.target);
      if ((index == nullptr || index->definition == nullptr) &&
          (catalog == &news || held.find_index(name) != nullptr))
        losses.push_back({name, "", "ALIAS " + *entry.target});
    }
}

}  // namespace

std::vector<Loss> losses_in_merge(const Catalog& held, const Catalog& arriving) {
  std::vector<Loss> losses;
  const Catalog news = arriving.later_than(held);
  for (const auto& [name, theirs] : arriving.entries()) {
    const Catalog::Entry* const ours = held.find(name);
    if (ours == nullptr) continue;
    const Catalog::Entry& kept = news.find(name) != nullptr ? *news.find(name) : *ours;
    // An entry that does not say what it replaces has seen ours if its version is the next one.
    if (&kept != ours && (theirs.replaced || theirs.version != ours->version + 1))
      add_losses(name, kept, *ours, theirs.replaced.get(), losses);
    // An entry from before the replaced one may merely have arrived again.
    if (ours->replaced && theirs.version >= ours->replaced->version)
      add_losses(name, kept, theirs, ours->replaced.get(), losses);
  }
  add_lost_aliases(held, news, losses);
  return losses;
}

}  // namespace banyan::search

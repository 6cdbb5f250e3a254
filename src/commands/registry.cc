#include "commands/registry.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"
#include "resp/index_writes.h"

namespace banyan::commands {

namespace {

// Of the word that is the only key of a command that needs no closer look; 0 if there is none.
std::uint16_t only_key_of(const CommandSpec& spec) {
  const KeySpec& key = spec.keys[0];
  const bool is_one_word = key.begin == KeySpec::Begin::index && key.find == KeySpec::Find::range &&
                           key.last == 0 && spec.keys[1].begin == KeySpec::Begin::none;
  if (!is_one_word || !spec.subcommands.empty() || spec.reads_any_key != nullptr) return 0;
  return static_cast<std::uint16_t>(key.index);
}

// At most: SET reads only when it is asked to GET.
KeyUse use_of_only_key(const CommandSpec& spec) {
  const KeyFlag flags = spec.keys[0].flags;
  return has(flags, KeyFlag::not_key) ? KeyUse::no_key : use_of(flags);
}

}  // namespace

Registry::Registry(std::span<const Family> families) {
  for (const Family& family : families)
    for (const CommandSpec& spec : family) commands_.push_back(&spec);
  std::sort(commands_.begin(), commands_.end(),
            [](const CommandSpec* a, const CommandSpec* b) { return a->name < b->name; });
  std::vector<Place> content;
  content.reserve(commands_.size());
  for (const CommandSpec* spec : commands_) {
    CHECK(spec->name.size() <= kNameMax);
    const bool reads_members = spec->members.first != 0 || spec->group == Group::hash;
    content.push_back({Packed(spec->name),
                       {.spec = spec,
                        .id = id_count_,
                        .only_key = only_key_of(*spec),
                        .names_members = reads_members ? std::uint8_t{1} : std::uint8_t{0},
                        .key_use = use_of_only_key(*spec)}});
    by_id_.push_back(spec);
    for (const CommandSpec& sub : spec->subcommands) by_id_.push_back(&sub);
    id_count_ = static_cast<std::uint32_t>(by_id_.size());
  }
  rebuild(content);
}

void Registry::rebuild(const std::vector<Place>& content) {
  std::size_t size = 64;
  while (size < content.size() * 4) size *= 2;
  places_.assign(size, {});
  mask_ = static_cast<std::uint32_t>(size - 1);
  for (const Place& place : content) insert(place);
}

void Registry::insert(const Place& place) {
  std::uint32_t at = place.name.hash() & mask_;
  for (; places_[at].found.spec != nullptr; at = (at + 1) & mask_)
    CHECK(!(places_[at].name == place.name));
  places_[at] = place;
}

bool Registry::rename(std::string_view from, std::string_view to) {
  Found found = look_up(from);
  // Without the short cuts of dispatch: there the words get their original name back.
  found.only_key = 0;
  found.names_members = 0;
  const bool is_same_name = equals_ignoring_case(from, to);
  if (found.spec == nullptr || (!is_same_name && !to.empty() && find(to) != nullptr)) return false;
  if (originals_ == nullptr) originals_ = std::make_shared<const Registry>(*this);
  std::vector<Place> content;
  for (const Place& place : places_)
    if (place.found.spec != nullptr && (from.size() > kNameMax || !(place.name == Packed(from))))
      content.push_back(place);
  std::erase_if(long_names_,
                [&](const LongName& known) { return equals_ignoring_case(known.name, from); });
  if (to.size() > kNameMax) {
    long_names_.push_back({std::string(to), found});
  } else if (!to.empty()) {
    content.push_back({Packed(to), found});
  }
  rebuild(content);
  return true;
}

Found Registry::look_up_long(std::string_view name) const {
  const auto known = std::ranges::find_if(long_names_, [&](const LongName& long_name) {
    return equals_ignoring_case(long_name.name, name);
  });
  return known == long_names_.end() ? Found{} : known->found;
}

const CommandSpec* Registry::find_subcommand(const CommandSpec& container, std::string_view name) {
  for (const CommandSpec& sub : container.subcommands)
    if (equals_ignoring_case(sub.name.substr(container.name.size() + 1), name)) return &sub;
  return nullptr;
}

Found Registry::resolve(std::span<const std::string_view> words) const {
  return words.empty() ? Found() : resolve(look_up(words[0]), words);
}

Found Registry::resolve_in_stream(std::span<const std::string_view> words) const {
  if (words.empty()) return {};
  const Bytes for_indexes = resp::index_command_of(words);
  return resolve(look_up_in_stream(for_indexes.empty() ? words[0] : for_indexes), words);
}

Found Registry::resolve(const Found& first, std::span<const std::string_view> words) {
  if (first.spec == nullptr || first.spec->subcommands.empty() || words.size() < 2) return first;
  const CommandSpec* sub = find_subcommand(*first.spec, words[1]);
  if (sub == nullptr) return first;
  const auto index = static_cast<std::uint32_t>(sub - first.spec->subcommands.data());
  return {sub, first.id + 1 + index};
}

}  // namespace banyan::commands

#include "topology/slot_map.h"

#include <algorithm>
#include <functional>

#include "base/number.h"
#include "base/take_until.h"

namespace banyan::topology {
namespace {

std::vector<SlotMap::Range> find_ranges(std::uint32_t slots,
                                        const std::function<bool(std::uint32_t slot)>& has) {
  std::vector<SlotMap::Range> ranges;
  for (std::uint32_t slot = 0; slot < slots; ++slot) {
    if (!has(slot)) continue;
    if (!ranges.empty() && ranges.back().second + 1 == slot) {
      ranges.back().second = slot;
    } else {
      ranges.emplace_back(slot, slot);
    }
  }
  return ranges;
}

std::string write_ranges(const std::vector<SlotMap::Range>& ranges) {
  std::string text;
  for (const auto& [first, last] : ranges)
    text += (text.empty() ? "" : ",") + std::to_string(first) + "-" + std::to_string(last);
  return text;
}

// Calls `set` for each slot. Returns false if the text is not a valid list of ranges.
bool read_ranges(Bytes text, std::uint32_t slots, const std::function<bool(std::uint32_t)>& set) {
  while (!text.empty()) {
    Bytes range = take_until(text, ',');
    const auto first = parse_unsigned(take_until(range, '-')), last = parse_unsigned(range);
    if (!first || !last || *first > *last || *last >= slots) return false;
    for (std::uint64_t slot = *first; slot <= *last; ++slot)
      if (!set(static_cast<std::uint32_t>(slot))) return false;
  }
  return true;
}

constexpr std::uint32_t kNone = ~std::uint32_t{0};

bool read_head(Bytes line, SlotMap& map) {
  if (take_until(line, ' ') != "version") return false;
  const auto version = parse_unsigned(take_until(line, ' '));
  if (take_until(line, ' ') != "slots") return false;
  const auto slots = parse_unsigned(take_until(line, ' '));
  if (!version || *version == 0 || !slots || (*slots != kCodisSlots && *slots != kClusterSlots))
    return false;
  map.version = *version;
  map.is_hurried = line == "hurried";
  map.owners.assign(*slots, kNone);
  map.closed.resize(*slots);
  return true;
}

bool mark_ranges(Bytes line, std::uint32_t slots, std::vector<bool>& marks) {
  marks.resize(slots);
  return read_ranges(line, slots, [&](std::uint32_t slot) {
    marks[slot] = true;
    return true;
  });
}

bool read_line(Bytes line, SlotMap& map) {
  const Bytes word = take_until(line, ' ');
  if (word == "closed") return mark_ranges(line, map.slots(), map.closed);
  if (word == "left") {
    const auto group = std::ranges::find(map.groups, take_until(line, ' '), &SlotMap::Group::name);
    return group != map.groups.end() && mark_ranges(line, map.slots(), group->left);
  }
  if (word != "group") return word.empty();
  const auto number = static_cast<std::uint32_t>(map.groups.size());
  const Bytes name = take_until(line, ' '), url = take_until(line, ' ');
  map.groups.push_back({.name = std::string(name), .url = std::string(url)});
  return !name.empty() && !url.empty() && read_ranges(line, map.slots(), [&](std::uint32_t slot) {
    return std::exchange(map.owners[slot], number) == kNone;
  });
}

}  // namespace

std::vector<SlotMap::Range> SlotMap::slots_of(std::uint32_t group) const {
  return find_ranges(slots(), [&](std::uint32_t slot) { return owners[slot] == group; });
}

std::vector<SlotMap::Range> SlotMap::closed_slots() const {
  return find_ranges(slots(), [&](std::uint32_t slot) { return closed[slot]; });
}

std::string SlotMap::text() const {
  std::string text = "version " + std::to_string(version) + " slots " + std::to_string(slots()) +
                     (is_hurried ? " hurried\n" : "\n");
  for (std::uint32_t i = 0; i < groups.size(); ++i)
    text +=
        "group " + groups[i].name + " " + groups[i].url + " " + write_ranges(slots_of(i)) + "\n";
  for (const Group& group : groups)
    if (std::ranges::find(group.left, true) != group.left.end())
      text += "left " + group.name + " " +
              write_ranges(find_ranges(slots(), [&](auto slot) { return group.left[slot]; })) +
              "\n";
  const std::string shut = write_ranges(closed_slots());
  return shut.empty() ? text : text + "closed " + shut + "\n";
}

Result<SlotMap> parse_slot_map(Bytes text) {
  SlotMap map;
  if (!read_head(take_until(text, '\n'), map))
    return fail("invalid slot map: the first line is not a valid header");
  while (!text.empty()) {
    const Bytes line = take_until(text, '\n');
    if (!read_line(line, map))
      return fail("invalid slot map: cannot parse this line: " + std::string(line));
  }
  if (std::ranges::find(map.owners, kNone) != map.owners.end())
    return fail("invalid slot map: a slot is not assigned to any group");
  return map;
}

}  // namespace banyan::topology

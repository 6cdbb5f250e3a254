#include "operations/slot_ranges.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/number.h"

namespace banyan::operations {

Result<SlotRanges> read_slots(Bytes text) {
  constexpr int kLastSlot = 16383;
  SlotRanges ranges;
  while (!(text = text.substr(std::min(text.find_first_not_of(" ,"), text.size()))).empty()) {
    const Bytes word = text.substr(0, text.find_first_of(" ,"));
    text.remove_prefix(word.size());
    const std::size_t dash = std::min(word.find('-'), word.size());
    const auto first = parse_unsigned(word.substr(0, dash));
    const auto last = dash == word.size() ? first : parse_unsigned(word.substr(dash + 1));
    if (!first || !last || *first > *last || *last > kLastSlot)
      return fail(
          fmt::format("'{}': expected slots from 0 to {}, as in 0-99, 200", word, kLastSlot));
    ranges.emplace_back(static_cast<int>(*first), static_cast<int>(*last));
  }
  if (ranges.empty()) return fail("no slots were given");
  return join_slots(std::move(ranges));
}

SlotRanges join_slots(SlotRanges ranges) {
  std::ranges::sort(ranges);
  SlotRanges joined;
  for (const auto& [first, last] : ranges) {
    if (!joined.empty() && first <= joined.back().second + 1) {
      joined.back().second = std::max(joined.back().second, last);
    } else {
      joined.emplace_back(first, last);
    }
  }
  return joined;
}

SlotRanges common_slots(const SlotRanges& a, const SlotRanges& b) {
  SlotRanges both;
  for (const auto& [first, last] : a)
    for (const auto& [from, to] : b)
      if (std::max(first, from) <= std::min(last, to))
        both.emplace_back(std::max(first, from), std::min(last, to));
  return join_slots(std::move(both));
}

SlotRanges slots_without(const SlotRanges& slots, const SlotRanges& removed) {
  SlotRanges others;
  int next = 0;
  for (const auto& [first, last] : join_slots(removed)) {
    if (first > next) others.emplace_back(next, first - 1);
    next = last + 1;
  }
  others.emplace_back(next, INT32_MAX - 1);
  return common_slots(slots, others);
}

bool has_slot(const SlotRanges& slots, int slot) {
  return std::ranges::any_of(
      slots, [slot](const auto& range) { return range.first <= slot && slot <= range.second; });
}

int count_slots(const SlotRanges& slots) {
  int sum = 0;
  for (const auto& [first, last] : slots) sum += last - first + 1;
  return sum;
}

SlotRanges take_slots(SlotRanges& slots, int count) {
  SlotRanges taken;
  while (count > 0 && !slots.empty()) {
    auto& [first, last] = slots.front();
    const int end = std::min(last, first + count - 1);
    taken.emplace_back(first, end);
    count -= end - first + 1;
    first = end + 1;
    if (first > last) slots.erase(slots.begin());
  }
  return taken;
}

}  // namespace banyan::operations

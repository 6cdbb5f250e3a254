#include "data/log/marks.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::log {

std::size_t Marks::add(std::uint16_t start, const EntryInfo& info) {
  DCHECK(marks_.empty() || marks_.back().start < start);
  const std::size_t before = memory_bytes();
  marks_.push_back({start, info.database, info.time});
  return memory_bytes() - before;
}

const Marks::Mark* Marks::at_or_after(std::size_t start) const {
  const auto found = std::ranges::lower_bound(marks_, start, {}, &Mark::start);
  return found == marks_.end() ? nullptr : &*found;
}

const Marks::Mark* Marks::at_or_before(std::size_t start) const {
  const auto after = std::ranges::upper_bound(marks_, start, {}, &Mark::start);
  return after == marks_.begin() ? nullptr : &*std::prev(after);
}

}  // namespace banyan::log

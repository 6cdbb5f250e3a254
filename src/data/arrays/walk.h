// Visits the elements of an array in a range of indices, in a time that depends only on their
// number.
//
// Threads   None.
#pragma once

#include <algorithm>
#include <optional>
#include <span>

#include "data/arrays/array.h"

namespace banyan::arrays {

// Both ends are included. If `from` is above `to`, the range runs backwards.
struct Range {
  Index from = 0, to = kIndexMax;

  Index low() const { return std::min(from, to); }
  Index high() const { return std::max(from, to); }
  bool is_backwards() const { return from > to; }
};

struct Element {
  Index index;
  Cell cell;
};

// The elements of one leaf that lie in a range. There is at least one.
struct Run {
  Index first;                  // of the leaf
  std::uint64_t digits;         // a bit for each element
  std::span<const Cell> cells;  // in ascending order
};

template <class Visit>
bool walk_runs_below(const Node& node, Range range, Visit& visit) {
  if (node.last() < range.low() || node.first() > range.high()) return true;
  const std::uint64_t digits = node.present_in(range.low(), range.high());
  if (digits == 0) return true;
  const std::size_t rank = node.rank_of(static_cast<unsigned>(std::countr_zero(digits)));
  const auto count = static_cast<std::size_t>(std::popcount(digits));
  if (node.is_leaf()) return visit(Run{node.first(), digits, {node.cells() + rank, count}});
  for (std::size_t i = 0; i < count; ++i) {
    const Node& child = node.children()[rank + (range.is_backwards() ? count - 1 - i : i)];
    if (!walk_runs_below(child, range, visit)) return false;
  }
  return true;
}

// Calls `visit` with each Run, in the direction of the range, until it returns false.
template <class Visit>
void walk_runs(const Array& array, Range range, Visit visit) {
  walk_runs_below(array.root(), range, visit);
}

// Calls `visit` with the index and the cell of each element, until it returns false.
template <class Visit>
void walk(const Array& array, Range range, Visit visit) {
  walk_runs(array, range, [&visit, is_backwards = range.is_backwards()](Run run) {
    for (std::size_t i = 0, count = run.cells.size(); i < count; ++i) {
      const auto digit = static_cast<unsigned>(is_backwards ? std::bit_width(run.digits) - 1
                                                            : std::countr_zero(run.digits));
      run.digits ^= std::uint64_t{1} << digit;
      if (!visit(run.first + digit, run.cells[is_backwards ? count - 1 - i : i])) return false;
    }
    return true;
  });
}

inline std::optional<Element> find_first(const Array& array, Range range) {
  std::optional<Element> found;
  walk(array, range, [&](Index index, Cell cell) {
    found = {index, cell};
    return false;
  });
  return found;
}

}  // namespace banyan::arrays

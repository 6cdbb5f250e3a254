#include "search/rows/ranking.h"

#include <algorithm>
#include <bit>

namespace banyan::search {
namespace {

constexpr std::int64_t kWorkOfRankedRow = 15;

}  // namespace

bool Ranking::precedes(const Row& row, std::uint64_t number, const Ranked& other) const {
  for (const SortKey& key : keys_)
    if (const int order =
            compare_for_sorting(cell(row, key.slot), cell(other.row, key.slot), key.is_descending))
      return order < 0;
  return number < other.number;
}

auto Ranking::order() const {
  return [this](const Ranked& a, const Ranked& b) { return precedes(a.row, a.number, b); };
}

// The lower levels of a large heap are not in the processor's caches.
void Ranking::spend_on_heap(std::int64_t& work) const {
  const std::int64_t levels = std::bit_width(heap_size_);
  work -= 2 * levels * levels;
}

std::optional<std::uint64_t> Ranking::add(const Row& row, std::uint64_t number,
                                          std::int64_t& work) {
  work -= kWorkOfRankedRow;
  std::optional<std::uint64_t> dropped;
  if (heap_size_ == kept_max_) {
    if (kept_max_ == 0 || !precedes(row, number, rows_.front())) return number;
    std::pop_heap(rows_.begin(), rows_.end(), order());
    dropped = rows_.back().number;
    bytes_ -= memory_of(rows_.back().row);
    rows_.pop_back();
  }
  bytes_ += memory_of(rows_.emplace_back(row, number).row);
  std::push_heap(rows_.begin(), rows_.end(), order());
  heap_size_ = rows_.size();
  spend_on_heap(work);
  return dropped;
}

Emitted Ranking::emit(Row& row, std::uint64_t& number, std::int64_t& work) {
  work -= kWorkOfRankedRow;
  if (heap_size_ > offset_) {
    spend_on_heap(work);
    std::pop_heap(rows_.begin(), rows_.begin() + static_cast<std::ptrdiff_t>(heap_size_--),
                  order());
    return Emitted::nothing_yet;
  }
  if (rows_.empty()) return Emitted::all;
  bytes_ -= memory_of(rows_.front().row);
  row = std::move(rows_.front().row);
  number = rows_.front().number;
  rows_.pop_front();
  if (heap_size_ == 0) return Emitted::row;
  offset_ = --heap_size_;
  return Emitted::nothing_yet;
}

}  // namespace banyan::search

#include "data/sketches/top_k.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/check.h"
#include "base/size.h"
#include "data/sketches/murmur.h"

namespace banyan::sketches {

std::optional<TopK> TopK::make(const Options& options) {
  const auto cells = checked_multiply(options.width, options.depth);
  if (!cells || options.depth > kRowsMax || options.k > kKeptMax ||
      *cells > PagedBytes::kBytesMax / sizeof(Cell))
    return std::nullopt;
  TopK top;
  top.options_ = options;
  top.cells_ = PagedBytes(*cells * sizeof(Cell));
  return top;
}

std::uint32_t TopK::fingerprint_of(Bytes item) { return murmur_32(item, 1919); }

std::size_t TopK::place_of(Bytes item, std::uint64_t row) const {
  const std::uint32_t hash = murmur_32(item, static_cast<std::uint32_t>(row));
  return (row * options_.width + hash % options_.width) * sizeof(Cell);
}

// Only by multiplications, which give the same on every machine, as pow() does not.
double TopK::chance_to_lower(std::uint32_t count) const {
  double result = 1;
  for (double power = options_.decay; count != 0; count >>= 1, power *= power)
    if ((count & 1) != 0) result *= power;
  return result;
}

// In [0, 1), by splitmix64 (Sebastiano Vigna, public domain algorithm).
double TopK::draw() {
  random_state_ += 0x9e3779b97f4a7c15ULL;
  std::uint64_t z = random_state_;
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
  z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
  return static_cast<double>((z ^ (z >> 31)) >> 11) * 0x1.0p-53;
}

// What the cell knows of the item then; 0: the cell is another's.
std::uint32_t TopK::count_in_cell(std::size_t at, std::uint32_t fingerprint, std::uint32_t times) {
  constexpr double kNever = 1e-12;  // for no number of `times` worth a try
  Cell cell = cells_.get<Cell>(at);
  if (cell.count != 0 && cell.fingerprint != fingerprint) {
    const std::uint32_t before = cell.count;
    double chance = chance_to_lower(cell.count);
    for (; times > 0 && chance > kNever; --times) {
      if (draw() >= chance) continue;
      if (--cell.count == 0) break;
      chance = chance_to_lower(cell.count);
    }
    if (cell.count != 0) {
      if (cell.count != before) cells_.set(at, cell);
      return 0;
    }
  }
  cell.fingerprint = fingerprint;
  cell.count += std::min(times, CountMinSketch::kCounterMax - cell.count);
  cells_.set(at, cell);
  return cell.count;
}

std::optional<std::string> TopK::add(Bytes item, std::uint32_t times) {
  if (times == 0) return std::nullopt;
  const std::uint32_t fingerprint = fingerprint_of(item);
  std::uint32_t count = 0;
  for (std::uint64_t row = 0; row < options_.depth; ++row)
    count = std::max(count, count_in_cell(place_of(item, row), fingerprint, times));
  if (count == 0 || count < lowest()) return std::nullopt;
  if (Kept* const kept = find(item)) {
    kept->count = count;  // perhaps less than before: others have lowered it
    const auto at = static_cast<std::size_t>(kept - heap_.data());
    rise(at);
    sink(at);
    return std::nullopt;
  }
  if (heap_.size() < options_.k) {
    heap_.push_back({fingerprint, count, std::string(item)});
    rise(heap_.size() - 1);
    return std::nullopt;
  }
  std::string expelled = std::exchange(heap_.front(), {fingerprint, count, std::string(item)}).item;
  sink(0);
  return expelled;
}

TopK::Kept* TopK::find(Bytes item) {
  const std::uint32_t fingerprint = fingerprint_of(item);
  const auto found = std::ranges::find_if(heap_, [&](const Kept& kept) {
    return kept.fingerprint == fingerprint && kept.item == item;
  });
  return found == heap_.end() ? nullptr : &*found;
}

std::uint32_t TopK::count(Bytes item) const {
  const std::uint32_t fingerprint = fingerprint_of(item);
  const std::uint32_t least = contains(item) ? lowest() : 0;
  std::uint32_t result = 0;
  for (std::uint64_t row = 0; row < options_.depth; ++row) {
    const Cell cell = cells_.get<Cell>(place_of(item, row));
    if (cell.fingerprint == fingerprint && cell.count >= least)
      result = std::max(result, cell.count);
  }
  return result;
}

std::vector<TopK::Kept> TopK::list() const {
  std::vector<Kept> sorted = heap_;
  std::ranges::stable_sort(sorted, std::greater(), &Kept::count);
  return sorted;
}

void TopK::sink(std::size_t at) {
  while (true) {
    std::size_t least = at;
    for (const std::size_t child : {2 * at + 1, 2 * at + 2})
      if (child < heap_.size() && heap_[child].count < heap_[least].count) least = child;
    if (least == at) return;
    std::swap(heap_[at], heap_[least]);
    at = least;
  }
}

void TopK::rise(std::size_t at) {
  for (; at > 0 && heap_[at].count < heap_[(at - 1) / 2].count; at = (at - 1) / 2)
    std::swap(heap_[at], heap_[(at - 1) / 2]);
}

void TopK::load(PagedBytes cells, std::vector<Kept> heap, std::uint64_t random_state) {
  CHECK(cells.size() == cells_.size() && heap.size() <= options_.k);
  cells_ = std::move(cells);
  heap_ = std::move(heap);
  for (std::size_t at = heap_.size() / 2; at-- > 0;) sink(at);  // a heap stays as it is
  random_state_ = random_state;
}

std::size_t TopK::memory_bytes() const {
  std::size_t bytes = sizeof *this + cells_.memory_bytes() + heap_.capacity() * sizeof(Kept);
  for (const Kept& kept : heap_)
    if (kept.item.capacity() > 15) bytes += kept.item.capacity() + 1;  // not inside the string
  return bytes;
}

}  // namespace banyan::sketches

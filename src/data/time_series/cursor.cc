#include "data/time_series/cursor.h"

#include <algorithm>
#include <cmath>

namespace banyan::time_series {

Cursor::Cursor(const Samples& samples, TimeRange range, bool is_reverse)
    : samples_(samples),
      range_(range),
      is_reverse_(is_reverse),
      begin_(samples.find_chunk(range.from)),
      end_(range.from > range.to
               ? 0
               : std::min(samples.find_chunk(range.to) + 1, samples.chunk_count())) {}

std::span<Sample> Cursor::next() {
  while (begin_ < end_) {
    const Chunk& chunk = samples_.chunk(is_reverse_ ? --end_ : begin_++);
    if (room_size_ < chunk.count) {
      room_size_ = chunk.count + chunk.count / 4UZ;
      room_ = std::make_unique_for_overwrite<Sample[]>(room_size_);
    }
    const std::span found(room_.get(), decode(chunk, range_.from, range_.to, room_.get()));
    if (is_reverse_) std::ranges::reverse(found);
    if (!found.empty()) return found;
  }
  return {};
}

std::vector<Sample> first_numbers(const Samples& samples, TimeRange range, bool is_reverse,
                                  std::size_t count) {
  std::vector<Sample> found;
  Cursor cursor(samples, range, is_reverse);
  for (std::span<Sample> some = cursor.next(); !some.empty(); some = cursor.next())
    for (const Sample& each : some) {
      if (!std::isnan(each.value)) found.push_back(each);
      if (found.size() == count) return found;
    }
  return found;
}

}  // namespace banyan::time_series

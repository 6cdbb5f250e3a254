#include "data/sketches/count_min_sketch.h"

#include <algorithm>

#include "base/check.h"
#include "base/size.h"
#include "data/sketches/murmur.h"

namespace banyan::sketches {

namespace {

constexpr std::size_t kCounterBytes = sizeof(std::uint32_t);

// Of value(source), weighted; nullopt if it overflows.
template <class Value>
std::optional<std::int64_t> sum(std::span<const CountMinSketch::Source> sources,
                                const Value& value) {
  std::int64_t total = 0;
  for (const auto& [sketch, weight] : sources) {
    std::int64_t product = 0;
    if (__builtin_mul_overflow(value(*sketch), weight, &product) ||
        __builtin_add_overflow(total, product, &total))
      return std::nullopt;
  }
  return total;
}

}  // namespace

std::optional<CountMinSketch> CountMinSketch::make(std::uint64_t width, std::uint64_t depth) {
  const auto counters = checked_multiply(width, depth);
  if (!counters || depth > kRowsMax || *counters > PagedBytes::kBytesMax / kCounterBytes)
    return std::nullopt;
  CountMinSketch sketch;
  sketch.width_ = width;
  sketch.depth_ = depth;
  sketch.counters_ = PagedBytes(*counters * kCounterBytes);
  return sketch;
}

std::size_t CountMinSketch::place_of(Bytes item, std::uint64_t row) const {
  const std::uint32_t hash = murmur_32(item, static_cast<std::uint32_t>(row));
  return (row * width_ + hash % width_) * kCounterBytes;
}

std::uint32_t CountMinSketch::add(Bytes item, std::uint64_t times) {
  std::uint32_t least = kCounterMax;
  for (std::uint64_t row = 0; row < depth_; ++row) {
    const std::size_t at = place_of(item, row);
    const std::uint32_t before = counters_.get<std::uint32_t>(at);
    const auto added =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(times, kCounterMax - before));
    counters_.set(at, before + added);
    least = std::min(least, before + added);
  }
  count_ += times;
  return least;
}

std::uint32_t CountMinSketch::estimate(Bytes item) const {
  std::uint32_t least = kCounterMax;
  for (std::uint64_t row = 0; row < depth_; ++row)
    least = std::min(least, counters_.get<std::uint32_t>(place_of(item, row)));
  return least;
}

bool CountMinSketch::merge(std::span<const Source> sources) {
  const auto sum_at = [&](std::size_t at) {
    return sum(sources, [at](const CountMinSketch& source) {
      return source.counters_.get<std::uint32_t>(at);
    });
  };
  for (std::size_t at = 0; at < counters_.size(); at += kCounterBytes) {
    const auto counter = sum_at(at);
    if (!counter || *counter < 0 || *counter > kCounterMax) return false;
  }
  const auto count = sum(sources, [](const CountMinSketch& source) { return source.count_; });
  if (!count || *count < 0) return false;
  for (std::size_t at = 0; at < counters_.size(); at += kCounterBytes) {
    const auto counter = static_cast<std::uint32_t>(*sum_at(at));
    if (counter != counters_.get<std::uint32_t>(at)) counters_.set(at, counter);
  }
  count_ = static_cast<std::uint64_t>(*count);
  return true;
}

void CountMinSketch::load(std::uint64_t count, PagedBytes counters) {
  CHECK(counters.size() == counters_.size());
  count_ = count;
  counters_ = std::move(counters);
}

}  // namespace banyan::sketches

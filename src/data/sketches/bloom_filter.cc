#include "data/sketches/bloom_filter.h"

#include <algorithm>
#include <cmath>

#include "base/check.h"
#include "base/size.h"
#include "base/touch.h"
#include "data/sketches/murmur.h"

namespace banyan::sketches {

namespace {

constexpr double kLn2 = 0.693147180559945;
constexpr double kLn2Squared = 0.480453013918201;
constexpr std::uint32_t kHashesMax = 2048;  // more than the smallest error rate needs

bool test(const BloomFilter::Layer& layer, BloomFilter::Hashes hashes) {
  for (std::uint32_t i = 0; i < layer.figures.hashes; ++i, hashes.first += hashes.step) {
    const std::uint64_t bit = layer.modulus.of(hashes.first);
    if ((*layer.bits.read(bit / 8) >> (bit % 8) & 1) == 0) return false;
  }
  return true;
}

// True if one was not set. (Without branches: what random bits hold cannot be predicted.)
bool set(BloomFilter::Layer& layer, BloomFilter::Hashes hashes) {
  unsigned missing = 0;
  for (std::uint32_t i = 0; i < layer.figures.hashes; ++i, hashes.first += hashes.step) {
    const std::uint64_t bit = layer.modulus.of(hashes.first);
    char* const byte = layer.bits.write(bit / 8);
    const unsigned mask = 1U << (bit % 8);
    missing |= ~static_cast<unsigned>(*byte) & mask;
    *byte = static_cast<char>(static_cast<unsigned>(*byte) | mask);
  }
  return missing != 0;
}

}  // namespace

std::optional<BloomFilter> BloomFilter::make(const Options& options) {
  BloomFilter filter;
  filter.options_ = kUnrounded | kWideHashes | (options.is_fixed ? kFixed : 0);
  filter.growth_ = options.growth;
  if (!filter.add_layer(options.capacity, options.error_rate * (options.is_fixed ? 1 : 0.5)))
    return std::nullopt;
  return filter;
}

bool BloomFilter::add_layer(std::uint64_t capacity, double error_rate) {
  if (error_rate <= 0) return false;  // halved too often
  const double bits_per_item = -std::log(error_rate) / kLn2Squared;
  const double bits = static_cast<double>(capacity) * bits_per_item;
  const std::size_t left =
      PagedBytes::kBytesMax - std::min(PagedBytes::kBytesMax, reserved_bytes());
  if (bits >= static_cast<double>(left) * 8) return false;
  const std::uint64_t words =
      std::max<std::uint64_t>(static_cast<std::uint64_t>(bits) + 63, 64) / 64;
  auto added = layer({.capacity = capacity,
                      .error_rate = error_rate,
                      .hashes = static_cast<std::uint32_t>(std::ceil(kLn2 * bits_per_item)),
                      .bits_per_item = bits_per_item,
                      .bits = words * 64},
                     words * 8);
  if (!added) return false;
  layers_.push_back(*std::move(added));
  return true;
}

std::optional<BloomFilter::Layer> BloomFilter::layer(const Figures& figures, std::size_t bytes) {
  constexpr std::uint8_t kLog2Max = 40;
  if (figures.bits_log2 > kLog2Max || bytes > PagedBytes::kBytesMax) return std::nullopt;
  const std::uint64_t used =
      figures.bits_log2 != 0 ? std::uint64_t{1} << figures.bits_log2 : figures.bits;
  const bool has_rate = figures.error_rate > 0 && figures.error_rate < 1;  // it may be no number
  if (!has_rate || figures.capacity == 0 || used == 0 || used > bytes * 8 || figures.hashes == 0 ||
      figures.hashes > kHashesMax)
    return std::nullopt;
  return Layer{figures, Modulus(used), PagedBytes(bytes)};
}

std::optional<BloomFilter> BloomFilter::from_layers(std::uint32_t options, std::uint32_t growth,
                                                    std::vector<Layer> layers) {
  if (layers.empty() || growth == 0 || (options & ~kOptionsKnown) != 0) return std::nullopt;
  BloomFilter filter;
  filter.options_ = options;
  filter.growth_ = growth;
  filter.layers_ = std::move(layers);
  return filter;
}

BloomFilter::Hashes BloomFilter::hashes_of(Bytes item) const {
  if ((options_ & kWideHashes) == 0) {
    const std::uint32_t first = murmur_32(item, 0x9747b28c);
    return {first, murmur_32(item, first)};
  }
  const std::uint64_t first = murmur_64(item, 0xc6a4a7935bd1e995ULL);
  return {first, murmur_64(item, first)};
}

bool BloomFilter::contains(Bytes item) const {
  const Hashes hashes = hashes_of(item);
  return std::any_of(layers_.rbegin(), layers_.rend(),
                     [&](const Layer& layer) { return test(layer, hashes); });
}

void BloomFilter::prefetch(Bytes item) const {
  constexpr std::size_t kNearBytes = 1 << 20;  // smaller ones stay in the processor's cache
  const Layer& last = layers_.back();
  if (last.bits.size() < kNearBytes) return;
  Hashes hashes = hashes_of(item);
  for (std::uint32_t i = 0; i < std::min(last.figures.hashes, 16U); ++i) {
    prefetch_line(last.bits.read(last.modulus.of(hashes.first) / 8));
    hashes.first += hashes.step;
  }
}

Added BloomFilter::add(Bytes item, std::size_t bytes_max) {
  const Hashes hashes = hashes_of(item);
  const bool is_full = layers_.back().figures.items >= layers_.back().figures.capacity;
  // While there is room in the last layer, setting the bits tells whether they were set.
  const auto complete = layers_.end() - (is_full ? 0 : 1);
  if (std::any_of(layers_.begin(), complete, [&](const Layer& old) { return test(old, hashes); }))
    return Added::exists;
  if (is_full) {
    if (is_fixed()) return Added::full;
    const Figures last = layers_.back().figures;
    const auto capacity = checked_multiply(last.capacity, growth_);
    if (!capacity || !add_layer(*capacity, last.error_rate / 2)) return Added::too_large;
    if (reserved_bytes() > bytes_max) {
      layers_.pop_back();
      return Added::over_limit;
    }
  }
  if (!set(layers_.back(), hashes)) return Added::exists;
  ++layers_.back().figures.items;
  return Added::yes;
}

std::size_t BloomFilter::reserved_bytes() const {
  std::size_t sum = 0;
  for (const Layer& each : layers_) sum += each.bits.size();
  return sum;
}

std::uint64_t BloomFilter::items() const {
  std::uint64_t sum = 0;
  for (const Layer& each : layers_) sum += each.figures.items;
  return sum;
}

std::uint64_t BloomFilter::capacity() const {
  std::uint64_t sum = 0;
  for (const Layer& each : layers_) sum += each.figures.capacity;
  return sum;
}

bool BloomFilter::load_bits(std::uint64_t at, Bytes bits) {
  for (Layer& each : layers_) {
    if (at < each.bits.size()) {
      if (bits.size() > each.bits.size() - at) return false;
      each.bits.write(at, bits);
      return true;
    }
    at -= each.bits.size();
  }
  return false;
}

std::size_t BloomFilter::memory_bytes() const {
  std::size_t bytes = sizeof *this + layers_.capacity() * sizeof(Layer);
  for (const Layer& each : layers_) bytes += each.bits.memory_bytes();
  return bytes;
}

std::size_t BloomFilter::page_count() const {
  std::size_t pages = 0;
  for (const Layer& each : layers_) pages += each.bits.page_count();
  return pages;
}

}  // namespace banyan::sketches

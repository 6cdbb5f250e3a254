#include "data/sketches/cuckoo_filter.h"

#include <algorithm>
#include <bit>

#include "base/size.h"
#include "data/sketches/murmur.h"

namespace banyan::sketches {

namespace {

constexpr std::uint8_t kFree = 0;  // what a slot without fingerprint holds

std::uint8_t slot_at(const PagedBytes& layer, std::size_t at) {
  return layer.get<std::uint8_t>(at);
}

}  // namespace

// Gives the first place when asked for the other of the other, whatever the number of buckets.
CuckooFilter::Place CuckooFilter::Place::other() const {
  return {bucket ^ std::uint64_t{fingerprint} * 0x5bd1e995, fingerprint};
}

CuckooFilter::Place CuckooFilter::place_of(Bytes item) {
  const std::uint64_t hash = murmur_64(item, 0);
  return {hash, static_cast<std::uint8_t>(hash % 255 + 1)};
}

std::optional<CuckooFilter> CuckooFilter::make(std::uint64_t capacity, const Options& options) {
  constexpr std::uint64_t kCapacityMax = std::uint64_t{1} << 62;  // bit_ceil() must not overflow
  if (capacity > kCapacityMax) return std::nullopt;
  return empty(std::bit_ceil(capacity / options.bucket_size), 1, options, {});
}

std::optional<CuckooFilter> CuckooFilter::empty(std::uint64_t buckets, std::uint64_t layers,
                                                const Options& options, const Counters& counters) {
  constexpr std::uint64_t kLayersOfFile = 65535;
  if (layers > kLayersOfFile) return std::nullopt;
  std::vector<PagedBytes> made;
  std::size_t left = PagedBytes::kBytesMax;
  std::optional<std::size_t> size = checked_multiply(buckets, options.bucket_size);
  for (std::uint64_t i = 0; i < layers; ++i) {
    if (!size || *size == 0 || *size > left) return std::nullopt;
    left -= *size;
    made.emplace_back(*size);
    size = checked_multiply(*size, options.expansion);
  }
  return from_layers(options, counters, std::move(made));
}

std::optional<CuckooFilter> CuckooFilter::from_layers(const Options& options,
                                                      const Counters& counters,
                                                      std::vector<PagedBytes> layers) {
  if (options.bucket_size == 0 || options.bucket_size > kBucketSizeMax || options.iterations == 0 ||
      layers.empty())
    return std::nullopt;
  std::uint64_t before = 1;
  for (const PagedBytes& layer : layers) {
    const std::uint64_t buckets = layer.size() / options.bucket_size;
    if (layer.size() % options.bucket_size != 0 || !std::has_single_bit(buckets) ||
        buckets < before)
      return std::nullopt;
    before = buckets;
  }
  CuckooFilter filter;
  filter.options_ = options;
  filter.options_.expansion = std::bit_ceil(std::min(options.expansion, kExpansionMax));
  if (options.expansion == 0) filter.options_.expansion = 0;
  filter.counters_ = counters;
  filter.layers_ = std::move(layers);
  return filter;
}

std::size_t CuckooFilter::reserved_bytes() const {
  std::size_t sum = 0;
  for (const PagedBytes& layer : layers_) sum += layer.size();
  return sum;
}

bool CuckooFilter::add_layer() {
  const auto size = checked_multiply(layers_.back().size(), options_.expansion);
  const std::size_t left =
      PagedBytes::kBytesMax - std::min(PagedBytes::kBytesMax, reserved_bytes());
  if (!size || *size > left || layers_.size() >= kLayersMax) return false;
  layers_.emplace_back(*size);
  return true;
}

std::optional<std::size_t> CuckooFilter::find(const PagedBytes& layer, const Place& place,
                                              std::uint8_t fingerprint) const {
  const std::size_t first = (place.bucket & (buckets_in(layer) - 1)) * options_.bucket_size;
  for (std::size_t at = first; at < first + options_.bucket_size; ++at)
    if (slot_at(layer, at) == fingerprint) return at;
  return std::nullopt;
}

std::uint64_t CuckooFilter::count(Bytes item, std::uint64_t enough) const {
  const Place place = place_of(item);
  std::uint64_t sum = 0;
  for (const PagedBytes& layer : layers_) {
    for (const Place& each : {place, place.other()}) {
      const std::size_t first = (each.bucket & (buckets_in(layer) - 1)) * options_.bucket_size;
      for (std::size_t at = first; at < first + options_.bucket_size; ++at)
        if (slot_at(layer, at) == place.fingerprint && ++sum == enough) return sum;
    }
  }
  return sum;
}

bool CuckooFilter::put(PagedBytes& layer, const Place& place) {
  auto slot = find(layer, place, kFree);
  if (!slot) slot = find(layer, place.other(), kFree);
  if (slot) layer.set(*slot, place.fingerprint);
  return slot.has_value();
}

void CuckooFilter::swap(PagedBytes& layer, Place& place, std::uint64_t slot) {
  const std::size_t at = (place.bucket & (buckets_in(layer) - 1)) * options_.bucket_size + slot;
  const std::uint8_t old = slot_at(layer, at);
  layer.set(at, place.fingerprint);
  place.fingerprint = old;
}

// Both buckets are full: takes the place of a fingerprint, which goes to its other bucket, where it
// may do the same. If that does not end, all go back to where they were.
bool CuckooFilter::put_by_moving(PagedBytes& layer, Place place) {
  const std::uint64_t size = options_.bucket_size;
  std::uint64_t slot = 0;
  for (unsigned i = 0; i < options_.iterations; ++i) {
    swap(layer, place, slot);
    place = place.other();
    if (const auto free = find(layer, place, kFree)) {
      layer.set(*free, place.fingerprint);
      return true;
    }
    slot = (slot + 1) % size;
  }
  for (unsigned i = 0; i < options_.iterations; ++i) {
    slot = (slot + size - 1) % size;
    place = place.other();
    swap(layer, place, slot);
  }
  return false;
}

Added CuckooFilter::insert(const Place& place, std::size_t bytes_max) {
  bool is_in = std::any_of(layers_.rbegin(), layers_.rend(),
                           [&](PagedBytes& layer) { return put(layer, place); }) ||
               put_by_moving(layers_.back(), place);
  if (!is_in) {
    if (options_.expansion == 0) return Added::full;
    if (!add_layer()) return Added::too_large;
    if (reserved_bytes() > bytes_max) {
      layers_.pop_back();
      return Added::over_limit;
    }
    is_in = put(layers_.back(), place);
  }
  ++counters_.items;
  return Added::yes;
}

Added CuckooFilter::add_new(Bytes item, std::size_t bytes_max) {
  return contains(item) ? Added::exists : add(item, bytes_max);
}

bool CuckooFilter::remove(Bytes item) {
  const Place place = place_of(item);
  for (std::size_t i = layers_.size(); i-- > 0;) {
    auto slot = find(layers_[i], place, place.fingerprint);
    if (!slot) slot = find(layers_[i], place.other(), place.fingerprint);
    if (!slot) continue;
    layers_[i].set(*slot, kFree);
    if (counters_.items > 0) --counters_.items;  // a file may have said less
    ++counters_.deleted;
    if (layers_.size() > 1 && counters_.deleted > counters_.items / 10) compact(false);
    return true;
  }
  return false;
}

// True if nothing is left in the layer.
bool CuckooFilter::empty_layer(std::size_t number) {
  PagedBytes& layer = layers_[number];
  bool is_empty = true;
  for (std::size_t at = 0; at < layer.size(); ++at) {
    if (at % PagedBytes::kPageBytes == 0 && layer.is_zero(at / PagedBytes::kPageBytes)) {
      at += PagedBytes::kPageBytes - 1;
      continue;
    }
    const std::uint8_t fingerprint = slot_at(layer, at);
    if (fingerprint == kFree) continue;
    // Earlier layers have no more buckets: the number of this one tells the place in them.
    const Place place{at / options_.bucket_size, fingerprint};
    if (std::any_of(layers_.begin(), layers_.begin() + static_cast<std::ptrdiff_t>(number),
                    [&](PagedBytes& earlier) { return put(earlier, place); })) {
      layer.set(at, kFree);
    } else {
      is_empty = false;
    }
  }
  return is_empty;
}

void CuckooFilter::compact(bool thoroughly) {
  for (std::size_t number = layers_.size(); --number > 0;) {
    const bool is_empty = empty_layer(number);
    if (is_empty && number == layers_.size() - 1) layers_.pop_back();
    if (!is_empty && !thoroughly) break;  // the layers before it cannot go
  }
  counters_.deleted = 0;
}

bool CuckooFilter::load_slots(std::uint64_t at, Bytes slots) {
  for (PagedBytes& layer : layers_) {
    if (at < layer.size()) {
      if (slots.size() > layer.size() - at) return false;
      layer.write(at, slots);
      return true;
    }
    at -= layer.size();
  }
  return false;
}

std::size_t CuckooFilter::memory_bytes() const {
  std::size_t bytes = sizeof *this + layers_.capacity() * sizeof(PagedBytes);
  for (const PagedBytes& layer : layers_) bytes += layer.memory_bytes();
  return bytes;
}

std::size_t CuckooFilter::page_count() const {
  std::size_t pages = 0;
  for (const PagedBytes& layer : layers_) pages += layer.page_count();
  return pages;
}

}  // namespace banyan::sketches

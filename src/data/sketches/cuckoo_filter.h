// CuckooFilter: tells of an item whether it was added, and how often: certainly not, or probably.
// Items can be removed.
//
// How it works A *fingerprint* of an item, one byte and never 0, stands in one of two *buckets* of
//              a layer. Either bucket follows from the other and the fingerprint, so that one can
//              make room by moving. When nothing helps, the filter grows by a layer. Places and
//              fingerprints are those of RedisBloom, whose files hold the same bytes.
// Invariants   The number of buckets of each layer is a power of two, and no less than in the layer
//              before it.
// Threads      None.
// Failure      Figures from outside are checked by make() and from_layers().
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "data/sketches/lender.h"

namespace banyan::sketches {

class CuckooFilter : public Lender<CuckooFilter> {
 public:
  static constexpr std::uint16_t kBucketSizeMax = 255;
  static constexpr std::uint16_t kExpansionMax = 32768;
  // Each item is looked for in all of them. A filter gets no more, though files may have some.
  static constexpr std::size_t kLayersMax = 256;

  struct Options {
    std::uint16_t bucket_size = 2;
    std::uint16_t iterations = 20;  // at most so many fingerprints move for a new one
    std::uint16_t expansion = 1;    // each layer has so many times as many buckets; 0: only one
    bool operator==(const Options&) const = default;
  };
  struct Counters {
    std::uint64_t items = 0;
    std::uint64_t deleted = 0;  // since the layers were compacted
  };

  CuckooFilter() = default;  // of no use before another is assigned to it
  // nullopt: it would be too large. Requires: capacity >= 2 * bucket_size > 0.
  static std::optional<CuckooFilter> make(std::uint64_t capacity, const Options& options);
  // As a file has them, or empty ones of the sizes that `buckets` gives; nullopt: they cannot be.
  static std::optional<CuckooFilter> from_layers(const Options& options, const Counters& counters,
                                                 std::vector<PagedBytes> layers);
  static std::optional<CuckooFilter> empty(std::uint64_t buckets, std::uint64_t layers,
                                           const Options& options, const Counters& counters);

  // The filter does not grow beyond `bytes_max` reserved bytes.
  Added add(Bytes item, std::size_t bytes_max = SIZE_MAX) {
    return insert(place_of(item), bytes_max);
  }
  Added add_new(Bytes item, std::size_t bytes_max = SIZE_MAX);
  bool remove(Bytes item);
  bool contains(Bytes item) const { return count(item, 1) != 0; }
  // How often it was added and not removed; no less, perhaps more. Looks no further than `enough`.
  std::uint64_t count(Bytes item, std::uint64_t enough = ~std::uint64_t{0}) const;
  // Moves fingerprints to earlier layers; the last ones may get empty, and go.
  void compact(bool thoroughly);

  const Options& options() const { return options_; }
  const Counters& counters() const { return counters_; }
  const std::vector<PagedBytes>& layers() const { return layers_; }
  std::uint64_t buckets() const { return buckets_in(layers_.front()); }  // of the first layer
  std::uint64_t buckets_in(const PagedBytes& layer) const {
    return layer.size() / options_.bucket_size;
  }
  // See BloomFilter::load_bits().
  bool load_slots(std::uint64_t at, Bytes slots);

  std::size_t memory_bytes() const;
  std::size_t reserved_bytes() const;  // what it takes when it is full, and in a file
  std::size_t page_count() const;

 private:
  friend class Lender<CuckooFilter>;
  template <class Self, class Fn>
  static CuckooFilter like(Self& filter, const Fn& fn) {
    CuckooFilter result;
    result.options_ = filter.options_;
    result.counters_ = filter.counters_;
    for (auto& layer : filter.layers_) result.layers_.push_back(fn(layer));
    return result;
  }

  struct Place {
    std::uint64_t bucket;  // modulo the number of buckets
    std::uint8_t fingerprint;
    Place other() const;
  };
  static Place place_of(Bytes item);
  bool add_layer();
  Added insert(const Place& place, std::size_t bytes_max);
  // The first slot of the bucket that holds `fingerprint`; nullopt: none.
  std::optional<std::size_t> find(const PagedBytes& layer, const Place& place,
                                  std::uint8_t fingerprint) const;
  bool put(PagedBytes& layer, const Place& place);
  bool put_by_moving(PagedBytes& layer, Place place);
  void swap(PagedBytes& layer, Place& place, std::uint64_t slot);
  bool empty_layer(std::size_t number);

  Options options_;
  Counters counters_;
  std::vector<PagedBytes> layers_;
};

}  // namespace banyan::sketches

// BloomFilter: tells of an item whether it was added: certainly not, or probably. It may grow, by
// one layer after the other.
//
// How it works An item sets some bits of a layer. Which ones follows from two hashes of it, as in
//              RedisBloom, whose files hold the same bits. When a layer has its capacity, a new one
//              takes `growth` times as many items with half the error rate: the rates of all layers
//              together stay below the one asked for. So the first layer has half of that one,
//              unless the filter is fixed.
// Invariants   The last layer takes the items; each item is counted in one layer.
// Threads      None.
// Failure      Figures from outside are checked by make() and by from_layers().
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "data/sketches/lender.h"

namespace banyan::sketches {

// x modulo a number, by two multiplications.
class Modulus {
 public:
  explicit Modulus(std::uint64_t value = 1)
      : value_(value), reciprocal_(~std::uint64_t{0} / value) {}
  std::uint64_t value() const { return value_; }
  std::uint64_t of(std::uint64_t x) const {
    const auto product = static_cast<__uint128_t>(x) * reciprocal_;
    const std::uint64_t rest = x - static_cast<std::uint64_t>(product >> 64) * value_;
    return rest >= value_ ? rest - value_ : rest;  // the quotient may be one too small
  }

 private:
  std::uint64_t value_, reciprocal_;
};

class BloomFilter : public Lender<BloomFilter> {
 public:
  // Bits of `options`, as files have them.
  static constexpr std::uint32_t kUnrounded = 1;  // layers have as many bits as they need
  static constexpr std::uint32_t kWideHashes = 4;
  static constexpr std::uint32_t kFixed = 8;  // does not grow
  static constexpr std::uint32_t kOptionsKnown = 15;

  // What files say of a layer.
  struct Figures {
    std::uint64_t capacity = 0;
    double error_rate = 0;
    std::uint32_t hashes = 0;
    double bits_per_item = 0;
    std::uint64_t bits = 0;
    std::uint8_t bits_log2 = 0;  // not 0: that many bits are used, in old filters
    std::uint64_t items = 0;
  };
  struct Layer {
    Figures figures;
    Modulus modulus;
    PagedBytes bits = {};
  };
  struct Options {
    double error_rate = 0.01;
    std::uint64_t capacity = 100;
    std::uint32_t growth = 2;
    bool is_fixed = false;
    bool operator==(const Options&) const = default;
  };
  struct Hashes {
    std::uint64_t first, step;
  };

  BloomFilter() = default;  // of no use before another is assigned to it
  // nullopt: it would be too large. Requires: 0 < error_rate < 1; capacity and growth above 0.
  static std::optional<BloomFilter> make(const Options& options);
  // As a file has them; nullopt: they cannot be.
  static std::optional<BloomFilter> from_layers(std::uint32_t options, std::uint32_t growth,
                                                std::vector<Layer> layers);
  // An empty layer; or one with `bits`. nullopt: the figures cannot be.
  static std::optional<Layer> layer(const Figures& figures, std::size_t bytes);

  // The filter does not grow beyond `bytes_max` reserved bytes.
  Added add(Bytes item, std::size_t bytes_max = SIZE_MAX);
  bool contains(Bytes item) const;
  // Brings what contains() will read into the cache, if that is much.
  void prefetch(Bytes item) const;

  const std::vector<Layer>& layers() const { return layers_; }
  std::uint32_t options() const { return options_; }
  bool is_fixed() const { return (options_ & kFixed) != 0; }
  std::uint32_t growth() const { return growth_; }
  std::uint64_t items() const;
  std::uint64_t capacity() const;
  // Overwrites bits of the layers, which are taken for one array: of a filter that is being loaded.
  // False if they are not all in one layer.
  bool load_bits(std::uint64_t at, Bytes bits);

  std::size_t memory_bytes() const;
  std::size_t reserved_bytes() const;  // what it takes when it is full, and in a file
  std::size_t page_count() const;

 private:
  friend class Lender<BloomFilter>;
  template <class Self, class Fn>
  static BloomFilter like(Self& filter, const Fn& fn) {
    BloomFilter result;
    result.options_ = filter.options_;
    result.growth_ = filter.growth_;
    for (auto& layer : filter.layers_)
      result.layers_.push_back({layer.figures, layer.modulus, fn(layer.bits)});
    return result;
  }
  bool add_layer(std::uint64_t capacity, double error_rate);
  Hashes hashes_of(Bytes item) const;

  std::uint32_t options_ = 0;
  std::uint32_t growth_ = 0;
  std::vector<Layer> layers_;
};

}  // namespace banyan::sketches

// CountMinSketch: estimates how often each item was counted: no less, perhaps more.
//
// How it works `depth` rows of `width` counters. An item has one counter in each row, chosen by a
//              hash as in RedisBloom; the smallest is the estimate.
// Invariants   A counter stays at its highest value rather than overflow.
// Threads      None.
// Failure      Figures from outside are checked by make().
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <span>

#include "data/sketches/lender.h"

namespace banyan::sketches {

// Rows of a sketch: each costs a hash per item, and halves the chance of a wrong estimate.
inline constexpr std::uint64_t kRowsMax = 1000;

class CountMinSketch : public Lender<CountMinSketch> {
 public:
  static constexpr std::uint32_t kCounterMax = std::numeric_limits<std::uint32_t>::max();

  struct Source {
    const CountMinSketch* sketch;
    std::int64_t weight;
  };

  CountMinSketch() = default;  // of no use before another is assigned to it
  // nullopt: too large, or more than kRowsMax rows. Requires: width and depth above 0.
  static std::optional<CountMinSketch> make(std::uint64_t width, std::uint64_t depth);

  std::uint64_t width() const { return width_; }
  std::uint64_t depth() const { return depth_; }
  std::uint64_t count() const { return count_; }  // of all items
  const PagedBytes& counters() const { return counters_; }

  // The estimate after it; kCounterMax: some counters are at their highest value.
  std::uint32_t add(Bytes item, std::uint64_t times);
  std::uint32_t estimate(Bytes item) const;
  // Becomes the weighted sum of `sources`, of which it may be one. False if a counter would
  // overflow: then nothing has changed. Requires: all have the same width and depth.
  bool merge(std::span<const Source> sources);
  // As a file has them. Requires: bytes for all counters.
  void load(std::uint64_t count, PagedBytes counters);

  std::size_t memory_bytes() const { return sizeof *this + counters_.memory_bytes(); }
  std::size_t reserved_bytes() const { return counters_.size(); }
  std::size_t page_count() const { return counters_.page_count(); }

 private:
  friend class Lender<CountMinSketch>;
  template <class Self, class Fn>
  static CountMinSketch like(Self& sketch, const Fn& fn) {
    CountMinSketch result;
    result.width_ = sketch.width_;
    result.depth_ = sketch.depth_;
    result.count_ = sketch.count_;
    result.counters_ = fn(sketch.counters_);
    return result;
  }
  std::size_t place_of(Bytes item, std::uint64_t row) const;

  std::uint64_t width_ = 0, depth_ = 0, count_ = 0;
  PagedBytes counters_;
};

}  // namespace banyan::sketches

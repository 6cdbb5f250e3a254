// TopK: the items that were counted most often, and about how often: HeavyKeeper (J. Gong et al.,
// USENIX ATC 2018).
//
// How it works `depth` rows of `width` *cells*, each with the fingerprint of one item and its
//              count. An item that finds another's cell lowers that count with a chance that falls
//              as the count rises, and takes the cell at 0. The k items with the highest counts are
//              kept with their names in a heap, the lowest one first.
// Invariants   The random numbers follow from a state that is saved with the rest: the same
//              commands leave the same data on every node.
// Threads      None.
// Failure      Figures from outside are checked by make().
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "data/sketches/count_min_sketch.h"

namespace banyan::sketches {

class TopK : public Lender<TopK> {
 public:
  // Each item added is compared with all that are kept.
  static constexpr std::uint64_t kKeptMax = 1 << 20;

  struct Options {
    std::uint64_t k = 1;
    std::uint64_t width = 8;
    std::uint64_t depth = 7;
    double decay = 0.9;
  };
  struct Kept {
    std::uint32_t fingerprint = 0;
    std::uint32_t count = 0;  // not 0
    std::string item = {};
  };

  TopK() = default;  // of no use before another is assigned to it
  // nullopt: too large, more than kRowsMax rows or kKeptMax items. Requires: all above 0, and a
  // decay of at most 1.
  static std::optional<TopK> make(const Options& options);

  // The item that had to go for it, if any.
  std::optional<std::string> add(Bytes item, std::uint32_t times);
  bool contains(Bytes item) const { return find(item) != nullptr; }
  std::uint32_t count(Bytes item) const;
  std::vector<Kept> list() const;  // the highest count first

  const Options& options() const { return options_; }
  const PagedBytes& cells() const { return cells_; }  // fingerprint and count of each
  const std::vector<Kept>& heap() const { return heap_; }
  std::uint64_t random_state() const { return random_state_; }
  static std::uint32_t fingerprint_of(Bytes item);
  // As a file has them. Requires: bytes for all cells, no more than k items.
  void load(PagedBytes cells, std::vector<Kept> heap, std::uint64_t random_state);

  std::size_t memory_bytes() const;
  std::size_t reserved_bytes() const { return cells_.size(); }
  std::size_t page_count() const { return cells_.page_count() + heap_.size(); }

 private:
  friend class Lender<TopK>;
  template <class Self, class Fn>
  static TopK like(Self& top, const Fn& fn) {
    TopK result;
    result.options_ = top.options_;
    result.cells_ = fn(top.cells_);
    result.heap_ = top.heap_;
    result.random_state_ = top.random_state_;
    return result;
  }
  struct Cell {
    std::uint32_t fingerprint, count;
  };
  std::size_t place_of(Bytes item, std::uint64_t row) const;
  std::uint32_t count_in_cell(std::size_t at, std::uint32_t fingerprint, std::uint32_t times);
  double chance_to_lower(std::uint32_t count) const;
  double draw();
  Kept* find(Bytes item);
  const Kept* find(Bytes item) const { return const_cast<TopK*>(this)->find(item); }
  std::uint32_t lowest() const { return heap_.size() < options_.k ? 0 : heap_.front().count; }
  void sink(std::size_t at);
  void rise(std::size_t at);

  Options options_;
  PagedBytes cells_;
  std::vector<Kept> heap_;
  std::uint64_t random_state_ = 0;
};

}  // namespace banyan::sketches

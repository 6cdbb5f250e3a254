// Cell: one element of an array in eight bytes.
//
// How it works The two lowest bits say what the others are: an integer, a double, a text of up to
//              seven bytes, or the address and the size of a longer text.
// Invariants   The kind follows from the text alone, and text() returns that text exactly. The
//              same texts count as doubles as in Redis, because AROP rounds those differently.
// Lifetimes    A Cell is a plain value. Its array frees the block of a long text.
// Threads      None.
#pragma once

#include <array>
#include <bit>
#include <cstdint>

#include "base/block_mover.h"
#include "base/bytes.h"

namespace banyan::arrays {

using CellText = std::array<char, 40>;

// Returns the text that a double stands for. An integral one ends with ".0".
Bytes text_of_real(double value, CellText& room);

class Cell {
 public:
  enum class Kind : std::uint8_t { long_text, integer, real, short_text };
  static constexpr std::size_t kShortTextMax = 7;

  static Cell of(Bytes text);
  static Cell of(std::int64_t value);
  Cell duplicate() const;

  Kind kind() const { return static_cast<Kind>(bits_ & kKindMask); }
  std::int64_t integer() const { return static_cast<std::int64_t>(bits_) >> 2; }
  double real() const { return std::bit_cast<double>(bits_ & ~kKindMask); }
  // The result may point into `room`.
  Bytes text(CellText& room) const;

  // The remaining members require a long text.
  char* block() const { return reinterpret_cast<char*>(bits_ & kAddressMask); }
  std::size_t block_size() const;
  // Whether a reader of the array may have the block too.
  bool is_shared() const { return (bits_ & kShared) != 0; }
  void mark_shared() { bits_ |= kShared; }
  void offer(BlockMover& mover);

 private:
  static constexpr std::uint64_t kKindMask = 3, kShared = 4, kAddressMask = 0xffff'ffff'fff8;
  // A text of this size or more has its size at the beginning of its block.
  static constexpr std::size_t kSizeInBlock = 0xffff;

  static Cell with(std::uint64_t bits, Kind kind);
  static Cell of_long_text(Bytes text);
  Bytes long_text() const;

  std::uint64_t bits_;
};

}  // namespace banyan::arrays

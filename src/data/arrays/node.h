// Node: a node of the radix tree in which an array keeps its elements.
//
// Vocabulary   An index is read as *digits* of six bits. A node of the *level* L has a *slot* for
//              each value of the digit L, and covers the indices that have its higher digits.
//              The slots of a *leaf*, whose level is 0, are cells, and the others are nodes.
// How it works Only the slots that are present are stored, in one block without a header, so that
//              a full block fills a size class of the allocator exactly. A leaf with one element
//              has no block.
// Invariants   A node above the leaves has at least two children, so levels may be skipped, and
//              the shape of the tree follows from the indices alone. Only a root can be empty.
// Threads      None.
#pragma once

#include <bit>
#include <cstdint>

#include "data/arrays/cell.h"

namespace banyan::arrays {

using Index = std::uint64_t;

struct Node {
  static constexpr unsigned kDigitBits = 6, kDigitMax = 63;
  static constexpr std::uint64_t kLevelMask = 15, kShared = 16;

  unsigned level() const { return head & kLevelMask; }
  unsigned shift() const { return level() * kDigitBits; }
  bool is_leaf() const { return level() == 0; }
  // Whether a reader of the array may have this node's block, and all that is below it.
  bool is_shared() const { return (head & kShared) != 0; }

  Index first() const { return head & ~Index{kDigitMax}; }
  Index last() const { return first() | ((Index{kDigitMax + 1} << shift()) - 1); }
  bool covers(Index index) const { return (index ^ head) >> shift() <= kDigitMax; }
  unsigned digit_of(Index index) const { return index >> shift() & kDigitMax; }

  bool has(unsigned digit) const { return (present >> digit & 1) != 0; }
  std::size_t count() const { return static_cast<std::size_t>(std::popcount(present)); }
  // Returns the position of a slot in the block.
  std::size_t rank_of(unsigned digit) const {
    if (present == UINT64_MAX) return digit;
    return static_cast<std::size_t>(std::popcount(present & ((std::uint64_t{1} << digit) - 1)));
  }
  // Returns the bits of the present slots that overlap a range, which must overlap the node.
  std::uint64_t present_in(Index low, Index high) const {
    const unsigned from = low <= first() ? 0 : digit_of(low);
    const unsigned to = high >= last() ? kDigitMax : digit_of(high);
    return present & UINT64_MAX << from & UINT64_MAX >> (kDigitMax - to);
  }

  bool has_block() const { return (present & (present - 1)) != 0; }
  Cell* cells() { return has_block() ? static_cast<Cell*>(block) : &only; }
  const Cell* cells() const { return has_block() ? static_cast<const Cell*>(block) : &only; }
  Node* children() const { return static_cast<Node*>(block); }
  std::size_t slot_size() const { return is_leaf() ? sizeof(Cell) : sizeof(Node); }

  std::uint64_t head = 0;     // the first index, with the level and kShared in its lowest digit
  std::uint64_t present = 0;  // a bit for each slot
  union {
    void* block = nullptr;
    Cell only;
  };
};

}  // namespace banyan::arrays

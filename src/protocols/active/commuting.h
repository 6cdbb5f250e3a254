// Decides whether the order of concurrent changes to a string or a Bloom filter matters, so that
// the value needs a repair (key_history.h). The code is in the files of these types.
//
// Threads   None. The classes hold views of the journal.
#pragma once

#include "protocols/active/data.h"
#include "protocols/active/journal/journal.h"

namespace banyan::active {

// Two changes by BITFIELD or SETRANGE commute if they concern different bits, or if both increment
// the same field and either wrap around or saturate in the same direction.
class BitRanges {
 public:
  // Returns false if the order of this write and of a concurrent one matters.
  bool take(const Write& write, const Author& by);
  std::size_t size() const { return writes_.size(); }

 private:
  struct Range {
    std::uint64_t first = 0, bits = 0;
    std::string kind{};  // equal for changes that commute; empty if no other change does
    friend auto operator<=>(const Range&, const Range&) = default;
  };
  bool add(const Range& range, const Author& by);

  std::map<Range, Seen> writes_;
  std::uint64_t bits_max_ = 0;
};

// Additions set the same bits in any order. The order matters only if the filter grows meanwhile,
// or if the bits of concurrent items hide a new item, which is then not counted.
class BloomAdditions {
 public:
  // Counts the items of a write. If an item was not new to the write's author, the only consequence
  // is an unnecessary repair.
  void take(const Write& write);
  // Runs a write that was passed to take(). Returns false if another order of the writes might have
  // produced a different filter.
  bool run(const Write& write, Block& out) const;
  std::size_t size() const { return counts_.size(); }

 private:
  std::map<Bytes, unsigned> counts_;  // the number of writes that name each item
};

}  // namespace banyan::active

// BloomAdditions: the concurrent BF.ADD and BF.MADD commands of one filter.
//
// The rule     Additions set the same bits in any order. The order matters only if the filter grows
//              meanwhile, or if the bits of concurrent items hide a new item, which is then not
//              counted. Only a site that notices one of these has to send its whole filter.
// Threads      None. It holds views of the journal.
#pragma once

#include <map>

#include "protocols/active/data.h"

namespace banyan::active {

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

// DefragPass: offers every block of the keyspace to a BlockMover once, in steps of some
// microseconds. A step handles one bucket of keys, or a piece of one big value.
//
// Invariants   The pass holds numbers and names, but no pointers, so anything may change between
//              two steps. Keys that move to another bucket meanwhile may be missed.
// Threads      Inside the gate. step(): under the lock that next_lock() has named, while no walk
//              is active.
#pragma once

#include <string>
#include <vector>

#include "data/store/keyspace.h"

namespace banyan::store {

class DefragPass {
 public:
  struct KeyCounts {
    std::uint64_t hits = 0, misses = 0;  // keys of which a block has moved, or none
  };
  DefragPass(Keyspace& keyspace, BlockMover& mover, KeyCounts& keys)
      : keyspace_(keyspace), mover_(mover), keys_(keys) {}

  // Returns the lock that the next step needs, or none when the pass is through.
  LockSet next_lock();
  void step();

 private:
  struct BigValue {
    std::string key;
    std::uint64_t cursor;
  };
  Entry* offer(Entry* entry);
  void continue_value(const Table& table);

  Keyspace& keyspace_;
  BlockMover& mover_;
  KeyCounts& keys_;
  unsigned database_ = 0;
  std::uint32_t table_ = 0, bucket_ = 0;
  std::vector<BigValue> unfinished_;  // of the bucket before bucket_
};

}  // namespace banyan::store

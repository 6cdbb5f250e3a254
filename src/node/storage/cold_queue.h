// ColdQueue: the cold values that a walk (rdb_walk.h) has met, until their records have been read.
//
// A walk meets entries under locks, often in a writer, so it cannot read there. Writers may add all
// stubs of the node before the first has been read, so the stubs wait in the spool, in packed form.
//
// Invariants   Each segment that a stub has named stays pinned until the queue is cleared. At most
//              kBatchesMax batches are being read, so that the reads of clients get their turn.
// Threads      push(): any worker. The rest: the main worker's.
// Failure      next() fails if a record or the spool cannot be read.
#pragma once

#include <map>

#include "data/persist/owned_entry.h"
#include "node/disk/cold_reads.h"
#include "node/storage/spool.h"

namespace banyan::node {

class ColdQueue {
 public:
  ColdQueue(Node& node, Spool& spool) : node_(node), spool_(spool) {}

  void push(unsigned database, const store::Entry& stub);
  bool empty() const { return size_ == 0; }
  // Returns true if the walk should not look for more stubs for now.
  bool is_long() const { return size_ >= 2 * kBatchesMax * kBatchValuesMax; }

  struct Value {
    unsigned database = 0;
    persist::OwnedEntry entry = {};  // null if no record has arrived yet
  };
  // With `is_complete`, the walk has ended, so a short batch need not wait for more stubs. When a
  // record arrives, the main loop gets another turn.
  Result<Value> next(bool is_complete);
  // From now on next() blocks instead, for a caller that does not return to its loop.
  void block() { blocks_ = true; }
  void clear();

 private:
  static constexpr std::size_t kBatchesMax = 4, kBatchWidth = 12;
  static constexpr std::size_t kBatchValuesMax = 256, kBatchBytesMax = 512UL * 1024;

  // The key follows.
  struct Packed {
    store::ColdValue value;
    UnixMs expiry;
    std::uint32_t database, access, key_size;
  };
  Result<> start_batches(bool is_complete);
  Result<> unpack_more(bool is_complete);

  Node& node_;
  Spool& spool_;
  std::atomic<std::size_t> size_ = 0;  // with those that are being read
  std::mutex mutex_;                   // guards the next three members
  std::map<const store::ColdSegment*, store::ColdPin> pins_;
  std::deque<ParcelPtr> parcels_;
  std::string open_;
  bool blocks_ = false;
  Chunk unpacking_;
  Bytes packed_;  // the rest of it
  std::deque<std::shared_ptr<ColdReads>> batches_;
};

}  // namespace banyan::node

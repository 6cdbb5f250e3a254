// Sweep: goes round all keys, ages their values, and spills those that nobody has used.
//
// This is the CLOCK algorithm (F. Corbató, 1968). Sampling, as eviction does it, would mostly find
// stubs, and the access clock says nothing under some eviction policies.
//
// Vocabulary   To *spill* a value is to replace its entry by a stub. The *age* of a value is the
//              number of passes since it was last used (Entry::age()).
// Invariants   A spill is no change of the key: it does not reach the log, the snapshots, WATCH,
//              tracking or the indexes.
// Threads      One thread at a time, inside the gate and without locks.
#pragma once

#include "data/store/bucket_pass.h"
#include "data/store/keyspace.h"
#include "node/disk/segments.h"

namespace banyan::node {

// Returns whether the value may be spilled. The caller holds its partition.
bool may_spill(const store::TableSet& tables, const store::Entry& entry, std::size_t bytes_min);

class Sweep {
 public:
  Sweep(store::Keyspace& keyspace, Segments& segments) : keyspace_(keyspace), segments_(segments) {}

  enum class Spills : std::uint8_t {
    nothing,
    unused,
    everything,
    small_ones_too,  // for tests
  };
  struct Step {
    std::int64_t freed_bytes = 0;
    std::int64_t keys = 0;
    // If the pass has ended: the memory of all values that it could have spilled.
    std::optional<std::int64_t> spillable_bytes = {};
    std::int64_t left_bytes = 0;  // the part of it that the pass has left in memory
  };
  // Visits the keys of a few buckets.
  Step step(Spills spills);

 private:
  store::Entry* visit(store::Entry* entry, Spills spills, Step& step);

  store::Keyspace& keyspace_;
  Segments& segments_;
  store::BucketPass pass_;
  std::int64_t spillable_bytes_ = 0, left_bytes_ = 0;
};

}  // namespace banyan::node

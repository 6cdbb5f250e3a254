// BucketPass: a position from which the buckets of all databases are visited, a few at a time.
//
// Invariants   It holds only numbers, so anything may change between two steps. A key that moves to
//              another bucket meanwhile may be missed, or be visited twice.
// Threads      Its owner's.
#pragma once

#include "data/store/table_set.h"

namespace banyan::store {

struct BucketPass {
  // Moves on to a table with keys. At the end of the last database it returns false, and the next
  // pass begins. `tables_of` returns the TableSet of a database.
  template <class TablesOf>
  bool seek(unsigned databases, const TablesOf& tables_of) {
    for (; database < databases; ++database, table = 0) {
      const TableSet& tables = tables_of(database);
      if (bucket == 0 && table < tables.table_count()) table = tables.next_used(table);
      if (table < tables.table_count()) return true;
    }
    *this = {};
    return false;
  }

  // Passes the numbers of the next buckets to `visit`, until it returns false or the table ends.
  // The caller holds the lock of the table that seek() has found.
  template <class Visit>
  void step(const Table& found, const Visit& visit) {
    while (bucket < found.bucket_count()) {
      found.prefetch_entries(bucket + 1);
      if (!visit(bucket++)) return;
    }
    bucket = 0;
    ++table;
  }

  unsigned database = 0;
  std::uint32_t table = 0, bucket = 0;
};

}  // namespace banyan::store

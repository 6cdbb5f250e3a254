// ValueObserver: hears of every change to the collections of one database. The search indexes are
// fed in this way, so that no code that loads, expires, evicts or moves keys has to know of them.
//
// Invariants   The TableSet owns its observer, which is therefore flushed, swapped and replaced
//              together with the keys. Changes of strings, lists, sets and sorted sets, and writes
//              to time series, are not reported, and neither is anything about a stub.
// Threads      The caller holds the lock of the table's partition.
#pragma once

#include <cstdint>

#include "data/store/entry.h"

namespace banyan::store {

class ValueObserver {
 public:
  virtual ~ValueObserver() = default;

  // Returns whether the value must stay in memory. The entry may be a stub.
  virtual bool needs_value(const Entry& entry) const = 0;
  // The entry is new, and its value may not have been filled yet.
  virtual void on_insertion(std::uint32_t table, const Entry& entry) = 0;
  // The value or the expiry is about to change. One command may report that several times.
  virtual void before_write(std::uint32_t table, const Entry& entry) = 0;
  virtual void before_removal(std::uint32_t table, const Entry& entry) = 0;
};

}  // namespace banyan::store

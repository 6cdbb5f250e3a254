// SlotKeys: how many keys this node has in each slot, with the hidden ones.
//
// Threads   Inside the gate.
#pragma once

#include "data/store/visible_keys.h"
#include "protocols/cluster/types.h"

namespace banyan::node {

class SlotKeys {
 public:
  explicit SlotKeys(const store::Keyspace& keyspace) : keyspace_(keyspace) {}

  // In all databases.
  std::uint64_t count(cluster::Slot slot) const {
    std::uint64_t count = 0;
    for (unsigned i = 0; i < keyspace_.database_count(); ++i)
      count += keyspace_.database(i).table(slot).size();
    return count;
  }
  bool has(cluster::Slot slot) const { return count(slot) > 0; }
  bool has_beyond_database_0(cluster::Slot slot) const {
    return count(slot) > keyspace_.database(0).table(slot).size();
  }
  bool has_any() const {
    for (unsigned i = 0; i < keyspace_.database_count(); ++i)
      if (keyspace_.database(i).size() > 0) return true;
    return false;
  }
  bool shows_any() const {
    for (unsigned i = 0; i < keyspace_.database_count(); ++i)
      if (store::VisibleKeys(keyspace_, i).size() > 0) return true;
    return false;
  }
  std::uint64_t hidden_count() const {
    std::uint64_t count = 0;
    for (unsigned i = 0; i < keyspace_.database_count(); ++i)
      count += keyspace_.database(i).size() - store::VisibleKeys(keyspace_, i).size();
    return count;
  }

 private:
  const store::Keyspace& keyspace_;
};

}  // namespace banyan::node

// What the tables of one keyspace share: the hash secret and the state of snapshots.
//
// Threads   `walking`, `version` and `preserver` change under the exclusive gate only.
#pragma once

#include <cstdint>

#include "base/hash.h"
#include "data/store/lock_set.h"

namespace banyan::store {

class Table;

// Saves a bucket as it was at the cut, before it changes (see data/store/snapshot.h).
class Preserver {
 public:
  virtual void preserve(Table& table, std::uint32_t bucket) = 0;

 protected:
  ~Preserver() = default;
};

struct TableContext {
  HashSecret secret;
  unsigned partitions = kPartitionsMin;
  Preserver* preserver = nullptr;
  bool walking = false;           // some walk is active: writers must preserve
  std::uint8_t version = 0;       // what a bucket born now starts with
  Table* empty_tables = nullptr;  // of databases that have had no key yet; nothing goes into them
  // A bit for each Rarity (table_set.h) that any thread has stored. Use it through std::atomic_ref.
  mutable std::uint32_t stored_rarities = 0;
};

}  // namespace banyan::store

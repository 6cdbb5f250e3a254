// RecentRarities: the rare values (table_set.h) that a keyspace has, or has had. The log may still
// contain the commands for a value that has been deleted.
//
// Threads   Any thread inside the gate. forget() must be called alone on the node.
#pragma once

#include "data/store/keyspace.h"

namespace banyan::store {

class RecentRarities {
 public:
  explicit RecentRarities(const Keyspace& keyspace)
      : keyspace_(keyspace), stored_(keyspace.context_.stored_rarities) {}

  // Also returns true for a value that has come and gone since the last forget().
  bool has(Rarity rarity) const { return (stored_ & bit_of(rarity)) != 0 || keyspace_.has(rarity); }
  void forget(Rarity rarity) {
    if (!keyspace_.has(rarity)) stored_ &= ~bit_of(rarity);
  }

 private:
  static std::uint32_t bit_of(Rarity rarity) { return 1U << std::to_underlying(rarity); }

  const Keyspace& keyspace_;
  std::atomic_ref<std::uint32_t> stored_;
};

}  // namespace banyan::store

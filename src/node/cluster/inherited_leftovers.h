// InheritedLeftovers: the leftover keys (leftover_keys.h) that a replica takes over from its
// primary when it is promoted.
//
// A replica cannot recognise them itself. A late write in the stream, or a key in a snapshot, may
// belong to a slot that has gone or to one that is arriving key by key. A Banyan primary therefore
// reports its leftovers on the bus (protocols/cluster/departures.h).
//
// Invariants   A slot counts as left over only if that report is at least as new, by its offset, as
//              everything that the replica has of that slot.
// Threads      The main worker's.
#pragma once

#include <span>
#include <vector>

#include "node/cluster/slot_migration/membership.h"

namespace banyan::node {

class InheritedLeftovers {
 public:
  explicit InheritedLeftovers(Membership& member) : member_(member) {}

  // The data may come from files or from a full synchronisation.
  void on_loaded() { written_at_.assign(kClusterSlots, log_end()); }
  void on_write(std::span<const store::Key> keys);  // of our primary's stream; no deletion
  // At a promotion: returns the slots that still have such keys.
  cluster::SlotSet take(const cluster::NodeId& former_primary);

 private:
  std::uint64_t log_end() const;

  Membership& member_;
  std::vector<std::uint64_t> written_at_;  // offsets, by slot; empty on a primary
};

}  // namespace banyan::node

// Retirement: a primary that has moved all its slots away becomes a replica of another shard, whose
// snapshot replaces its data. These are no dropped writes, but they may be the only saved copy.
// Its replicas follow, and until that snapshot arrives, all of them have *stale* keys: those of a
// shard to which they no longer belong. So has any other node that changes its shard.
//
// Invariants   The snapshot waits until the new owners have saved all keys (departures.h). If that
//              is in doubt, or if the node has any key that it has not sent, the data are saved as
//              dropped writes like those of any other former primary.
// Threads      The main worker's; forget_slots() also alone on the node.
#pragma once

#include "node/cluster/leftover_keys.h"
#include "node/cluster/slot_migration/slot_migrations.h"

namespace banyan::node {

class Retirement {
 public:
  Retirement(Membership& member, const LeftoverKeys& leftovers, const SlotMigrations& migrations)
      : member_(member), leftovers_(leftovers), migrations_(migrations) {}

  // This primary is about to follow the primary of another shard.
  void begin();
  void tick();
  // After each event of the core, before the hidden keys and the routes change.
  void follow_shard();
  void forget_slots() { slots_ = {}; }  // the data are replaced, or are those of the new primary

  const cluster::SlotSet& slots() const { return slots_; }  // those of its stale keys
  const cluster::SlotSet& departed() const { return departures_.slots(); }

 private:
  cluster::SlotSet filled_slots() const;
  cluster::SlotSet handed_over() const;
  void end(bool is_safe);

  Membership& member_;
  const LeftoverKeys& leftovers_;
  const SlotMigrations& migrations_;
  cluster::NodeId leader_{}, shard_{};  // at the last event
  cluster::SlotSet slots_;
  cluster::Departures departures_;
  bool is_waiting_ = false;
  Instant reports_wait_at_{};
};

}  // namespace banyan::node

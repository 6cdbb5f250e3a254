// LeftoverKeys: keys that are still here though their slots belong to another node. A primary
// deletes them in small steps; nodes.conf lists the slots, so that the work continues after a
// restart. Replicas remember the slots, too, and continue after a failover.
//
// Vocabulary   *Emptied*: the slot has no keys in memory, but the files on disk may still contain
//              some, which a restart would load. nodes.conf therefore lists the slot until this
//              node needs it again.
// Invariants   A key that came into a slot after the slot had left is never deleted: while a slot
//              is moved key by key it may be the only copy. A replica therefore forgets the slot at
//              the first write to it. The keys of a slot that this node has owned are deleted only
//              when the new owner has saved them, or when they are in a file of dropped writes.
// Threads      The main worker's; forget() also alone on the node.
#pragma once

#include <span>

#include "node/cluster/slot_keys.h"
#include "node/cluster/slot_migration/migration_target.h"
#include "node/cluster/slot_rescue.h"
#include "protocols/cluster/departures.h"

namespace banyan::node {

class LeftoverKeys {
 public:
  LeftoverKeys(Membership& member, const SlotKeys& keys, const MigrationTarget& target)
      : member_(member), node_(member.node()), keys_(keys), target_(target) {}

  void restore(const cluster::SlotSet& slots);  // before the data are loaded
  // Called before add() for slots that our shard has owned. `sent` are those whose keys this
  // process has copied to the new owner.
  void protect(const cluster::SlotSet& slots, const cluster::SlotSet& sent);
  void add(const cluster::SlotSet& slots);
  void go_on();  // with deleting, if this is a primary
  void tick();
  bool step() { return rescue_.step(); }
  void on_write(std::span<const store::Key> keys);  // of our primary's stream; no deletion
  void flush(cluster::Slot slot);                   // deletes its keys, all of them, now
  // Before keys come into this slot one by one: deletes the leftovers, which must not mix with
  // them. True if nodes.conf must be written before keys may come.
  Result<bool> make_room(cluster::Slot slot);
  void forget() { slots_ = emptied_ = {}; }
  void forget_wanted();  // before each time that nodes.conf is written

  bool has(cluster::Slot slot) const { return slots_.has(slot); }
  const cluster::SlotSet& slots() const { return slots_; }
  // Those whose keys are known to have reached their new owner, or a file.
  cluster::SlotSet sent() const { return slots_.without(rescue_.slots()); }
  const cluster::Departures& departures() const { return departures_; }
  cluster::SlotSet all() const;     // the emptied, too
  cluster::SlotSet wanted() const;  // ours, unassigned, or about to be ours

 private:
  void release_protected();
  cluster::SlotSet deletable() const;
  void delete_some();
  void delete_keys(cluster::Slot slot, bool has_events);

  Membership& member_;
  Node& node_;
  const SlotKeys& keys_;
  const MigrationTarget& target_;
  cluster::SlotSet slots_, emptied_;
  cluster::Departures departures_;
  Instant reports_wait_at_{};
  SlotRescue rescue_{member_};
  bool is_deleting_ = false;
  std::uint32_t bucket_ = 0;  // of the first of them
};

}  // namespace banyan::node

// SavedSlots: writes the keys of the slots that this node's shard gains to this node's disk, by a
// snapshot or by a sync of the append-only file, and knows for which slots that has happened.
//
// Invariants   Slots that arrive in quick succession share a snapshot, and these snapshots take at
//              most a fifth of the time.
// Threads      The main worker's; reset() also alone on the node.
// Failure      A snapshot that fails is repeated, and its slots stay unsaved meanwhile.
#pragma once

#include "node/cluster/slot_migration/membership.h"

namespace banyan::node {

class SavedSlots {
 public:
  explicit SavedSlots(Membership& member) : member_(member), node_(member.node()) {}

  // All data come from the files, or from a full synchronisation, which saves them itself.
  void reset();
  void on_lost(const cluster::SlotSet& slots);
  void tick();
  std::optional<cluster::SlotSet> slots() const;  // nullopt: this node has no persistence

 private:
  void note_arrivals();
  void sync_file();
  void save_snapshot();

  Membership& member_;
  Node& node_;
  // A slot passes through these sets in this order.
  cluster::SlotSet announced_, arrived_, saving_, saved_;
  std::uint64_t announced_offset_ = 0;  // a replica has the keys of announced_ from there on
  log::Offset saving_end_;              // of the log, when saving_ was filled
  Instant first_arrival_{}, last_arrival_{}, rests_until_{};
};

}  // namespace banyan::node

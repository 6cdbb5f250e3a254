// SlotRescue: saves the keys of slots that belong to other nodes to a file of dropped writes, when
// this node may have their last copy.
//
// Threads   The main worker's; the file is written in the background.
// Failure   If the file cannot be written, that is logged and tried again, and the slots stay in
//           slots(). A node without persistence gives them up instead.
#pragma once

#include "node/cluster/slot_migration/digest_walk.h"
#include "node/cluster/slot_migration/membership.h"

namespace banyan::node {

class SlotRescue {
 public:
  explicit SlotRescue(Membership& member)
      : member_(member), node_(member.node()), abandoned_(node_.main_worker()) {}
  ~SlotRescue() { abandoned_.take(std::move(walk_)); }

  void add(const cluster::SlotSet& slots) { slots_.add_all(slots); }
  void remove(const cluster::SlotSet& slots);
  const cluster::SlotSet& slots() const { return slots_; }  // those that are not in a file yet

  void tick();  // of a primary
  bool step();  // true if it could go on at once

 private:
  void begin();
  void finish(const Result<>& written);

  Membership& member_;
  Node& node_;
  cluster::SlotSet slots_, writing_;
  AbandonedWalks abandoned_;
  std::unique_ptr<RdbWalk> walk_;
  std::unique_ptr<ChunkWorker> writer_;
  std::string name_;
  Instant rests_until_{};
};

}  // namespace banyan::node

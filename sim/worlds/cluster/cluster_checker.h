// ClusterChecker: the invariants of a cluster, which hold whatever happens to it.
//
//   - A voter votes for one candidate in an epoch, also across crashes; the vote is on its disk
//     (IC1, IC3).
//   - One node wins an epoch, and a majority voted for it (IC2).
//   - A node sends no epoch that is not on its disk, and none below an earlier one (IC3, IC12).
//   - A slot is served by one node at a time (IC5), also after an early failover.
//   - No nodes follow each other in a circle (IC8).
//   - An elected node has all data of the present history (IC9), and slots never go back to an
//     older one (IC4).
//   - A node has failed only if a majority heard nothing of it (IC10), or if its process has ended.
//   - Only members are known (IC11).
//   - A slot that is granted whole keeps every write, whichever node gets it.
//
// Vocabulary   While an administrator *forces* what the protocol would refuse, some of these are
//              not checked.
// Threads      None.
#pragma once

#include <set>

#include "sim/worlds/cluster/cluster_host.h"

namespace banyan::sim {

class ClusterChecker {
 public:
  ClusterChecker(const Scheduler& scheduler, const ClusterHost::All& hosts)
      : scheduler_(scheduler), hosts_(hosts) {}

  void hear(ClusterHost& host, const cluster::Action& action);
  void look();  // at all of them, now and then
  void on_forced() { is_forced_ = true; }
  void on_moved() { are_slots_moved_ = true; }
  // The old owner serves it until it is told.
  void on_moved_by_key(cluster::Slot slot) {
    watched_.erase(slot);
    moved_by_key_.insert(slot);
  }
  // `to` and its replicas get all the data that `from` has of this slot.
  void on_copied(cluster::Slot slot, const ClusterHost& from, const ClusterHost& to);
  void settle();  // everything is agreed upon: nothing is forced any more

  void fail(std::string what) {
    if (failure_.empty()) failure_ = std::move(what);
  }
  const std::string& failure() const { return failure_; }
  std::uint64_t wins() const { return wins_; }

 private:
  using Epoch = cluster::Epoch;
  using NodeId = cluster::NodeId;

  void on_message(ClusterHost& host, const cluster::Message& message);
  void on_vote(ClusterHost& host, const cluster::Message& message, const NodeId& candidate);
  void on_failure(const ClusterHost& host, const NodeId& failed);
  void on_end(const ClusterHost& host, const NodeId& ended);
  void on_win(const ClusterHost& host);
  // Whether `host` has all data that `old`, or a successor of `old`, had.
  bool has_heritage(const ClusterHost& host, const NodeId& old) const;
  void look_at_owners();
  void look_at_writes();
  void look_at_members(const ClusterHost& host);

  const Scheduler& scheduler_;
  const ClusterHost::All& hosts_;
  std::map<std::pair<NodeId, Epoch>, NodeId> votes_;  // voter and epoch → candidate
  std::map<Epoch, NodeId> winners_;
  std::map<NodeId, Epoch> told_;
  std::map<std::pair<NodeId, NodeId>, Instant> silent_at_;  // {observer, silent node}
  std::set<NodeId> failed_;
  std::set<HostId> in_step_;                      // replicas to which their primary hands over
  std::map<NodeId, NodeId> heirs_;                // the latest successor of each node
  std::set<NodeId> givers_;                       // replaced by a handover
  std::set<HostId> late_heirs_;                   // won with what an older leader had
  std::map<cluster::Slot, std::uint64_t> terms_;  // of the newest history that served a slot
  // The last write of a slot, and the first of the group of nodes that has it.
  struct Written {
    std::uint64_t last = 0, first_here = 0;
    HostId by = 0;
  };
  std::map<cluster::Slot, Written> watched_;
  std::set<cluster::Slot> moved_by_key_;
  bool is_forced_ = false, are_slots_moved_ = false;
  std::uint64_t wins_ = 0;
  std::string failure_;
};

}  // namespace banyan::sim

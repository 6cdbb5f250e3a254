// DataStatus: what the core is told of this node's data: how far they go, which primary they come
// from, and how old they are.
//
// Threads   The main worker's.
#pragma once

#include "node/cluster/slot_migration/membership.h"

namespace banyan::node {

class DataStatus {
 public:
  explicit DataStatus(Membership& member) : member_(member) {}

  cluster::DataSeen look();
  // This node follows that primary; none: it leads.
  void follow(const cluster::NodeId& primary);
  const cluster::NodeId& source() const { return source_; }
  // A sync with our primary is complete.
  void on_in_step() {
    is_whole_ = true;
    is_loaded_ = false;
  }
  // Our primary's data were read from our disk: their age is unknown.
  void on_loaded() { is_loaded_ = true; }

 private:
  Membership& member_;
  cluster::NodeId source_{};
  bool is_whole_ = false;  // all data have arrived from it
  bool is_loaded_ = false;
  std::uint64_t offset_seen_ = 0;
  Instant fed_at_{};  // when that was new
};

}  // namespace banyan::node

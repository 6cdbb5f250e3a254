// StoredMembers: keeps the node's replication::Membership in the file members-<port>.conf.
//
// The members are stored apart from the data, because a snapshot may be older than the group. A
// restarted primary thus knows which servers to wait for, even while the Sentinels are down.
//
// Threads   The main worker's; the file is written in the background.
// Failure   A file that cannot be written is logged once, and tried again every few seconds. The
//           node works without it.
#pragma once

#include <string>

#include "node/storage/disk_thread.h"
#include "protocols/replication/membership.h"

namespace banyan::node {

class StoredMembers {
 public:
  explicit StoredMembers(Node& node) : node_(node) {}

  void read();
  replication::Membership& membership() { return membership_; }
  const replication::Membership& membership() const { return membership_; }
  // Writes the file if the membership has changed.
  void tick(Instant now);

 private:
  std::string path() const;

  Node& node_;
  DiskThread thread_{node_};
  replication::Membership membership_;
  std::string stored_text_, stored_path_;
  bool is_writing_ = false;
  std::optional<Instant> failed_at_;
};

}  // namespace banyan::node

// LaggingReplicas: decides where the log is kept that replicas have not received, and which
// replicas lag too far.
//
// How it works The log beyond the backlog moves to disk if memory is short, if the backlog is to
//              continue there, or if a replica exceeds `client-output-buffer-limit` before it has
//              caught up. That replica would only start over if it were disconnected. A replica
//              that has caught up once is disconnected at that limit. The backlog takes only the
//              room that the DiskAccount leaves, and a replica is disconnected if its part of the
//              log takes the room that a snapshot lacks.
// Threads      The main worker's.
#pragma once

#include <map>

#include "node/replication/feed.h"
#include "node/storage/log_on_disk.h"

namespace banyan::node {

class LaggingReplicas {
 public:
  LaggingReplicas(Node& node, const Feeds& feeds);

  LogOnDisk& disk() { return disk_; }
  const LogOnDisk& disk() const { return disk_; }
  // Whether on_turn() has nothing to do while there are no replicas.
  bool is_idle() const;
  void on_turn();
  void tick();

 private:
  std::int64_t backlog_on_disk() const;
  std::int64_t limit_in_memory() const;
  void fit_backlog();
  void give_way();
  void judge(Feed& feed, std::map<std::uint64_t, Instant>& over_soft_limit);

  Node& node_;
  const Feeds& feeds_;
  Spool& spool_;
  LogOnDisk disk_;
  std::uint64_t losses_seen_ = 0;          // of the spool
  std::int64_t backlog_room_ = INT64_MAX;  // on disk
  Instant next_notice_{};                  // that the backlog has less room than it wants
  bool has_lag_ = false;
  bool has_told_ = false;                             // that the log goes to disk for a replica
  std::map<std::uint64_t, Instant> over_soft_limit_;  // when each feed exceeded the limit
};

}  // namespace banyan::node

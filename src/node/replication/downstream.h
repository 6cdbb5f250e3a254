// Downstream: admits the replicas of this node, answers their PSYNC, and passes their
// acknowledgements on to the parts that wait for them.
//
// Threads   The main worker's.
#pragma once

#include <string>
#include <vector>

#include "node/log/acknowledgements.h"
#include "node/log/log_history.h"
#include "node/replication/bounded_lag.h"
#include "node/replication/dropped_writes.h"
#include "node/replication/full_syncs.h"
#include "node/replication/guardian.h"
#include "node/replication/planned_failover.h"
#include "node/replication/primary_lease.h"
#include "node/replication/quorum_group.h"
#include "node/replication/replicas.h"
#include "node/replication/upstream.h"

namespace banyan::node {

struct SyncCounters {
  std::uint64_t full = 0;
  std::uint64_t partial_ok = 0;
  std::uint64_t partial_error = 0;
};

class Downstream final : private FeedOwner {
 public:
  struct Parts {
    Upstream& upstream;
    Replicas& replicas;
    FullSyncs& full_syncs;
    QuorumGroup& quorum;
    PlannedFailover& failover;
    PrimaryLease& lease;
    Guardian& guardian;
    DroppedWrites& dropped;
    BoundedLag& bounded_lag;
  };
  Downstream(Node& node, const Parts& parts);

  // `leads` is an error if the client has asked in vain that this node take over.
  void adopt(Connection::Handover client, const Result<>& leads);
  // REPLCONF GETACK from a client: acknowledge to our own primary at once.
  void pass_ack_request() override;
  SyncCounters& counters() { return counters_; }

 private:
  // FeedOwner
  void request_snapshot(Feed& feed) override { full_syncs_.request(feed); }
  void check_extensions(Feed& feed) override {
    replicas_.check_extensions(feed, replicas_.extensions());
  }
  void on_acks(Feed& feed) override;
  void on_feed_over(Feed& feed) override;
  void on_counter(replication::feed::Counter counter) override;
  void on_snapshot_sent(Feed& feed) override { feed.on(replication::feed::SnapshotSent{}); }
  std::string rdb_path() const override { return node_.snapshots().saved_path(); }

  bool is_replica() const { return upstream_.link().primary().has_value(); }
  bool is_link_up() const { return upstream_.link().is_up(); }
  void answer(Feed& added, std::vector<std::string> words);

  Node& node_;
  LogHistory& history_;
  Acknowledgements& acknowledgements_;
  Upstream& upstream_;
  Replicas& replicas_;
  FullSyncs& full_syncs_;
  QuorumGroup& quorum_;
  PlannedFailover& failover_;
  PrimaryLease& lease_;
  Guardian& guardian_;
  DroppedWrites& dropped_;
  BoundedLag& bounded_lag_;
  SyncCounters counters_;
};

}  // namespace banyan::node

// Replication: this node's role: it is a primary or follows one, and carries out role changes.
// Downstream admits its replicas. The decisions are made by the cores in src/protocols/replication.
//
// Threads   The main worker's. Other workers hand replicas over by posting to the main loop; INFO
//           and ROLE read alone on the node.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/backup_ages.h"
#include "node/disk/hot_key_link.h"
#include "node/log/acknowledgements.h"
#include "node/log/log_history.h"
#include "node/replication/arrivals.h"
#include "node/replication/bounded_lag.h"
#include "node/replication/custodian.h"
#include "node/replication/data_exchange.h"
#include "node/replication/downstream.h"
#include "node/replication/dropped_writes.h"
#include "node/replication/full_syncs.h"
#include "node/replication/guardian.h"
#include "node/replication/paced_imports.h"
#include "node/replication/planned_failover.h"
#include "node/replication/primary_lease.h"
#include "node/replication/quorum_group.h"
#include "node/replication/replica_reads.h"
#include "node/replication/replicas.h"
#include "node/replication/upstream.h"

namespace banyan::node {

class Replication final : private UpstreamOwner, private FailoverOwner, private QuorumOwner {
 public:
  explicit Replication(Node& node);

  // The history that the loaded data belong to; call once, before start().
  void restore(const Restored& restored);
  // Begins to follow the primary in the settings, if there is one.
  Result<> start();
  void on_settings();
  void tick();
  bool on_turn();  // true if there is more to do at once

  // Follows `primary`, or becomes a primary if that is nullopt. `by` is for the log, and is "user
  // request from '...'" or empty. CONFIG REWRITE will save the new role.
  void follow(const std::optional<replication::Address>& primary, Bytes by,
              replication::Order order = replication::Order::failover);
  // A client has become a replica, by PSYNC or SYNC.
  void adopt(Connection::Handover client);
  // CLIENT KILL of the link to our primary: it will be opened again.
  void kill_link();

  QuorumGroup& quorum() { return quorum_; }
  const QuorumGroup& quorum() const { return quorum_; }
  PrimaryLease& lease() { return lease_; }
  const BoundedLag& bounded_lag() const { return bounded_lag_; }
  BoundedLag& bounded_lag() { return bounded_lag_; }
  Custodian& custodian() { return custodian_; }
  PlannedFailover& failover() { return failover_; }
  const PlannedFailover& failover() const { return failover_; }
  Replicas& replicas() { return replicas_; }
  const Replicas& replicas() const { return replicas_; }
  Downstream& downstream() { return downstream_; }
  Arrivals& arrivals() { return arrivals_; }
  FullSyncs& full_syncs() { return full_syncs_; }
  const Upstream& upstream() const { return upstream_; }
  Guardian& guardian() { return guardian_; }
  DroppedWrites& dropped_writes() { return dropped_; }

  bool is_replica() const { return upstream_.link().primary().has_value(); }
  // Whether this replica was a primary until a moment ago, so that clients may still be sent to it.
  bool was_just_demoted() const;
  bool is_link_up() const { return upstream_.link().is_up(); }
  // What a backup program has reported last, and when.
  using BackupReport = std::optional<std::pair<BackupAges, Instant>>;
  BackupReport& backup_report() { return backup_report_; }
  // The header of a snapshot taken now.
  persist::RdbInfo rdb_info() const;

 private:
  // UpstreamOwner
  void adopt_snapshot(DataLoader& loader, std::int64_t old_bytes,
                      const std::optional<replication::Position>& position) override;
  void drop_data(Task then) override;
  void adopt_id(const std::string& id) override;
  void become_primary(const std::optional<replication::Position>& position) override;
  void on_marker(std::uint64_t epoch) override;
  void on_ancestor(const log::Position& ancestor) override { history_.learn(ancestor); }
  void on_hand_over(replication::HandOver to) override { failover_.on_hand_over(to); }
  void on_link_state() override;
  void on_stream_error() override;
  std::uint64_t next_client_id() override { return node_.next_client_id(); }

  // QuorumOwner
  void lead_epoch(std::uint64_t epoch, const std::string& group) override;
  void on_group_changed() override { upstream_.set_settings(link_settings()); }
  void follow_voter(const replication::Address& voter) override;
  void leave_primary() override;
  const replication::ReplicaLink& link() const override { return upstream_.link(); }

  // FailoverOwner
  bool is_primary() const override { return !is_replica(); }
  replication::failover::View view() const override;
  void hand_over_to(const replication::Address& target) override;
  void take_back() override;
  void append_ack_request() override { acknowledgements_.request_now(); }
  void still_log(bool still) override { history_.still(still); }

  void change_primary(const std::optional<replication::Address>& primary, Bytes by,
                      bool hands_over);
  void become_replica(const replication::Address& primary, Bytes by, bool was_primary,
                      bool hands_over, std::optional<replication::Position>& own);
  Result<> take_over(const Connection::Handover& client);
  replication::ReplicaLink::Settings link_settings() const;

  Node& node_;
  LogHistory& history_;
  Acknowledgements& acknowledgements_;
  Arrivals arrivals_;
  Replicas replicas_;
  FullSyncs full_syncs_;
  QuorumGroup quorum_;
  DroppedWrites dropped_;
  DataExchange exchange_{node_};
  Upstream upstream_;
  HotKeyLink hot_key_link_{node_, upstream_.link()};
  PlannedFailover failover_;
  PrimaryLease lease_;
  Guardian guardian_;
  BoundedLag bounded_lag_{node_, replicas_, lease_, guardian_};
  Custodian custodian_{node_, replicas_, bounded_lag_, guardian_.membership()};
  PacedImports paced_imports_{node_, bounded_lag_};
  Downstream downstream_{node_,
                         {upstream_, replicas_, full_syncs_, quorum_, failover_, lease_, guardian_,
                          dropped_, bounded_lag_}};
  bool has_led_last_ = false;          // it has led since it last followed; a voter may do neither
  std::optional<Instant> demoted_at_;  // empty once it has moved on to a further primary
  bool is_from_aof_ = false;
  bool wants_compression_ = false;
  std::map<std::uint64_t, std::string> coming_ids_;  // by epoch: see adopt_id()
  BackupReport backup_report_;
};

}  // namespace banyan::node

// Safekeeping: one node's part in the rule for which copy wins
// (docs/internals/protocols/copies.md). As a replica, the node refuses a snapshot that lacks
// its writes, for as long as a failover could still promote it. As a restarted primary, it steps
// down for a replica that has all of its writes and more.
//
// Vocabulary   A node is *watched* while a failover is possible, which means that Sentinels monitor
//              it or did so before its start, or that it is in a cluster. A watched replica that
//              could be promoted *claims* the primary's role in each handshake.
// Invariants   A refusal ends when the node is ordered to follow, or kFailoverTimeout after the
//              last sign that such an order may come.
// Threads      None.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "protocols/quorum/history.h"
#include "protocols/quorum/timing.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

class Safekeeping {
 public:
  static constexpr Duration kFoundWithin = 5s;  // time for Sentinels to reconnect after a start
  static constexpr Duration kFailoverTimeout = 30s;
  static_assert(kFoundWithin > quorum::kRestartWait && kFoundWithin < kFailoverTimeout,
                "a replica must refuse until its primary has decided");
  struct Refusal {
    Instant since;
    bool is_of_other_group = false;  // the refused snapshot belongs to another group
  };

  // Without this call nothing is claimed or refused. `loaded` is the history of the node's files.
  void start(const quorum::History& loaded, bool is_primary, Instant now);
  void on_watched(Instant now) { watched_at_ = now; }
  void on_order_pending(Instant now) { pending_at_ = now; }
  void set_may_lead(bool may_lead) { may_lead_ = may_lead; }
  void set_history(quorum::History history) { history_ = std::move(history); }
  // The node has been ordered to lead, or to follow another primary.
  void on_order(Order order, bool is_to_lead);
  // Tools repeat REPLICAOF all the time, so an order to follow the present primary counts only
  // after a refusal.
  void on_repeated_order(Order order);
  void on_in_step();

  const quorum::History& history() const { return history_; }
  // It has started as a replica and has not been in step since, so its data may be of any age.
  bool has_only_loaded() const { return has_only_loaded_; }
  bool began_empty() const { return started_at_ && !loaded_write_; }
  bool is_watched(Instant now) const {
    return watched_at_ && now - *watched_at_ < kFailoverTimeout;
  }
  bool was_watched() const { return watched_at_.has_value(); }
  bool is_ordered() const { return is_ordered_; }  // an administrator chose its role or data

  bool claims(Instant now) const;
  // `is_ordered` means that the primary which offers the snapshot reports that an administrator
  // chose it.
  bool refuses(const quorum::History& offer, bool is_ordered, Instant now,
               std::vector<LogLine>& out);
  const std::optional<Refusal>& refusal() const { return refusal_; }

  // `present` is the history of this node, which is a primary.
  quorum::Tenure tenure(const quorum::History& present, Instant now) const;
  // This primary has stepped down for a member, or waits for one.
  void on_given_way(Instant now) { young_since_ = now; }

 private:
  bool may_get_order(Instant now) const;

  quorum::History history_;
  std::optional<Position> loaded_write_;
  std::optional<Instant> started_at_, watched_at_;
  Instant pending_at_{}, young_since_{};
  std::optional<Refusal> refusal_;
  Order follow_order_ = Order::none;  // the last order to follow since the node was in step
  bool may_lead_ = true, has_only_loaded_ = false, has_restarted_ = false, is_ordered_ = false;
};

}  // namespace banyan::replication

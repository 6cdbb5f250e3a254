// Safekeeping: one node's part in the rule for which copy wins (docs/protocols/replication.md). As
// a replica it refuses a snapshot that lacks its writes, for as long as a failover in its favour
// can come. As a restarted primary it gives way to a replica that has all of its writes and more.
//
// Vocabulary   A node is *watched* while a failover could follow: Sentinels talk to it or did so
//              before its start, or it is in a cluster. A watched replica that could be promoted
//              *claims* the role in each handshake. An order to follow is a *verdict*.
// Invariants   A refusal ends with a verdict, or kPatience after the last sign that one will come.
// Threads      None.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "protocols/quorum/history.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

class Safekeeping {
 public:
  static constexpr Duration kFoundWithin = 5s;  // Sentinels reconnect to a node that has started
  static constexpr Duration kPatience = 30s;
  struct Refusal {
    Instant since;
    bool is_of_other_group = false;  // the snapshot
  };

  // Without this call nothing is claimed or refused. `loaded`: the history of the node's files.
  void start(const quorum::History& loaded, bool is_primary, Instant now);
  void on_watched(Instant now) { watched_at_ = now; }
  void on_verdict_pending(Instant now) { pending_at_ = now; }
  void set_may_lead(bool may_lead) { may_lead_ = may_lead; }
  void set_history(quorum::History history) { history_ = std::move(history); }
  // The node is to lead, or to follow another primary.
  void on_order(Order order, bool is_to_lead);
  // Tools repeat REPLICAOF all the time, so the present primary is a verdict only after a refusal.
  void on_repeated_order(Order order);
  void on_in_step();

  const quorum::History& history() const { return history_; }
  // It has started as a replica and has not been in step since, so its data may be of any age.
  bool has_only_loaded() const { return has_only_loaded_; }
  bool began_empty() const { return started_at_ && !loaded_write_; }
  bool is_watched(Instant now) const { return watched_at_ && now - *watched_at_ < kPatience; }
  bool was_watched() const { return watched_at_.has_value(); }
  bool is_ordered() const { return is_ordered_; }  // a person has chosen its role or its data

  bool claims(Instant now) const;
  // `is_ordered`: the primary that offers the snapshot says so of itself.
  bool refuses(const quorum::History& offer, bool is_ordered, Instant now,
               std::vector<LogLine>& out);
  const std::optional<Refusal>& refusal() const { return refusal_; }

  // `present`: the history of this node, which is a primary.
  quorum::Tenure tenure(const quorum::History& present, Instant now) const;
  void on_given_way(Instant now) { young_since_ = now; }

 private:
  bool may_get_verdict(Instant now) const;

  quorum::History history_;
  std::optional<Position> loaded_write_;
  std::optional<Instant> started_at_, watched_at_;
  Instant pending_at_{}, young_since_{};
  std::optional<Refusal> refusal_;
  Order verdict_ = Order::none;  // since the node was last in step
  bool may_lead_ = true, has_only_loaded_ = false, has_restarted_ = false, is_ordered_ = false;
};

}  // namespace banyan::replication

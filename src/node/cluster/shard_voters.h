// ShardVoters: joins quorum mode to the cluster. The cluster says which node of a shard is the
// primary and which follow; the voters of the shard say who may lead.
//
// How it works The primary wants to lead. An empty voter becomes a replica of the voter of its list
//              that has slots. Without repl-voters, each new node leads a group of its own, and
//              leaves it when it becomes a replica; a leader adds the replicas of its shard to the
//              roster, and removes the voters that the cluster has forgotten or moved. A shard that
//              the cluster leaves without a leader, such as when most primaries were on one
//              machine, *helps itself*: a replica asks the voters, and takes the slots if it wins.
//              Their promises keep the old primary from confirming any write. If too few voters
//              are left for that, CLUSTER FAILOVER TAKEOVER gives up the silent ones.
// Threads      The main worker's.
// Failure      The checks return why an order contradicts repl-voters.
#pragma once

#include "node/cluster/slot_migration/membership.h"
#include "protocols/quorum_mode/roster.h"

namespace banyan::node {

class QuorumGroup;

class ShardVoters {
 public:
  explicit ShardVoters(Membership& member) : member_(member) {}

  void start();
  void tick();
  // CLUSTER RESET, before this node becomes a primary of its own.
  void on_reset();

  // CLUSTER REPLICATE and CLUSTER ADDSLOTS.
  Result<> check_primary(const cluster::Node& primary) const;
  Result<> check_slots();
  // CLUSTER FAILOVER, in place of the cluster's core.
  Result<> fail_over(cluster::HandoverKind kind);
  // CLUSTER MEET. redis-cli --cluster create overlooks that slots were refused, and stops only if
  // the MEET that it sends next is refused, too.
  Result<> check_meeting();
  // A node that has met no other yet knows of their slots only if it asks the voters first. `then`
  // runs later, when they have answered or had their time.
  bool must_ask_for_slots() const;
  void ask_for_slots(Task then);

 private:
  QuorumGroup& quorum() const;
  // Its name among the voters; empty: it has none.
  std::string voter_name(const cluster::Node& node) const;
  const cluster::Node* owner_among_voters() const;  // of slots; may be null
  bool is_in_shard(const cluster::Node& node) const;
  bool has_left(const std::string& voter);
  void await_answers(Instant asked_at, Task then);
  void join_own_shard();
  void leave_other_group();
  void tell_names();
  void keep_roster();
  void want_to_lead();
  bool needs_help() const;
  void help_shard();
  void follow_source();
  Result<> check_candidate(cluster::HandoverKind kind) const;
  void report_missing_voters();

  Membership& member_;
  std::string slots_refusal_;  // the last one, until a MEET has repeated it
  Instant slots_refused_at_{};
  Instant reports_at_{};  // next, of missing voters
  bool is_helping_ = false;
  bool has_helped_ = false;  // and has not looked since whom it follows
};

}  // namespace banyan::node

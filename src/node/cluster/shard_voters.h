// ShardVoters: connects quorum mode with the cluster. The cluster determines which node of a shard
// is the primary and which are replicas, and the voters of the shard decide which node may lead.
//
// How it works The primary of a shard stands for election. A voter without slots or keys becomes a
//              replica of the voter in its list that has slots.
//              Without repl-voters, each new node leads a group of its own, and leaves that group
//              when it becomes a replica. A leader adds the replicas of its shard to the roster,
//              and removes the voters that the cluster has forgotten or moved to another shard.
//              The cluster may leave a shard without a leader, for example when most primaries were
//              on one machine. The shard then *helps itself*: a replica stands for election among
//              the voters, and takes the slots if it wins. The voters' promises keep the old
//              primary from committing any write. If too few voters are left for an election,
//              CLUSTER FAILOVER TAKEOVER removes the silent ones.
// Threads      The main worker's.
// Failure      The checks return an error that explains why a command contradicts repl-voters.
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
  // Called for CLUSTER RESET, before this node becomes an independent primary.
  void on_reset();

  // These check CLUSTER REPLICATE and CLUSTER ADDSLOTS.
  Result<> check_primary(const cluster::Node& primary) const;
  Result<> check_slots();
  // Handles CLUSTER FAILOVER, which must not go to the cluster's core directly.
  Result<> fail_over(cluster::HandoverKind kind);
  // Checks CLUSTER MEET. redis-cli --cluster create does not notice that slots were refused, and
  // stops only if the MEET that it sends next is refused too.
  Result<> check_meeting();
  // A node that has not met any other node must ask the voters whether they have slots. `then` runs
  // later, when they have answered or timed out.
  bool must_ask_for_slots() const;
  void ask_for_slots(Task then);

 private:
  QuorumGroup& quorum() const;
  // Returns the node's name among the voters, or an empty string if it has none.
  std::string voter_name(const cluster::Node& node) const;
  const cluster::Node* owner_among_voters() const;  // a voter with slots, or null
  bool is_in_shard(const cluster::Node& node) const;
  bool has_left(const std::string& voter);
  void await_answers(Instant asked_at, Task then);
  void join_own_shard();
  void leave_other_group();
  void update_names();
  void keep_roster();
  void want_to_lead();
  bool needs_help() const;
  void help_shard();
  void follow_source();
  Result<> check_candidate(cluster::HandoverKind kind) const;
  void report_missing_voters();

  Membership& member_;
  std::string slots_refusal_;  // the last refusal of slots, until a MEET has repeated it
  Instant slots_refused_at_{};
  Instant reports_at_{};  // when missing voters may be reported again
  bool is_helping_ = false;
  bool has_helped_ = false;  // it has stood for election, and has not checked its primary since
};

}  // namespace banyan::node

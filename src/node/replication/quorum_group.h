// QuorumGroup: the driver of quorum_mode::Voter (repl-ack-mode quorum): asks the other voters,
// stores promises, and makes this node lead or follow as the core decides.
//
// Vocabulary   The data on this disk are *complete* (voter_files.h) only with `appendfsync always`.
//              In a cluster without repl-voters, the voters are *named by the cluster*: by their
//              node ids (node/cluster/shard_voters.h).
// Invariants   A node that does not lead changes no data by itself: nothing expires, nothing is
//              evicted.
// Threads      The main worker's.
// Failure      While its files cannot be written, this voter promises nothing.
#pragma once

#include <deque>
#include <memory>
#include <set>
#include <string>

#include "node/clients/deferred.h"
#include "node/replication/replicas.h"
#include "node/replication/voter_files.h"
#include "node/replication/voter_links.h"
#include "protocols/quorum_mode/voter.h"
#include "protocols/replication/replica_link.h"

namespace banyan::node {

// The consequences for the role of the node.
class QuorumOwner {
 public:
  // The voters have agreed that this node leads. Its history begins with the epoch's marker.
  virtual void lead_epoch(std::uint64_t epoch, const std::string& group) = 0;
  virtual void follow_voter(const replication::Address& voter) = 0;
  // Takes nothing more from primaries of earlier epochs.
  virtual void leave_primary() = 0;
  // What the link to a primary must know of this voter may have changed.
  virtual void on_group_changed() = 0;
  virtual const replication::ReplicaLink& link() const = 0;  // to our primary

 protected:
  ~QuorumOwner() = default;
};

class QuorumGroup {
 public:
  QuorumGroup(Node& node, QuorumOwner& owner, Replicas& replicas);

  // The data were loaded. Call once, before anything else, if the settings say so.
  Result<> begin(std::uint64_t data_epoch, bool is_from_aof);
  bool is_on() const { return core_ != nullptr; }
  void tick();
  // Requires: is_on().
  const quorum_mode::Voter& core() const { return *core_; }
  VoterLinks& links() { return links_; }

  // CONFIG SET repl-voters.
  Result<> change_voters(const quorum_mode::Names& voters);

  // In a cluster: what the other voters are told about this node's slots.
  void set_has_slots(std::function<bool()> has_slots) { has_slots_ = std::move(has_slots); }

  // ---- Voters that are named by the cluster.
  bool is_named_by_cluster() const { return is_named_by_cluster_; }
  // This node's id, the voters until there is a roster, and those that remain of the roster.
  void set_names(const std::string& self, quorum_mode::Names assumed, quorum_mode::Names wish);
  // Forgets the group and all promises, as if the disk were new. Takes no data until it is told to
  // follow, leads, or attach() is called.
  void leave_group();
  void attach();
  // As change_voters(), for a leader.
  Result<> order_voters(const quorum_mode::Names& voters);
  // Asks that node, which need not be a voter; returns whether its last answer was a stranger's.
  bool probe_for_stranger(const std::string& name);

  // ---- Orders from outside.
  void lead();
  void take_over() { tell(quorum_mode::TakeoverOrdered{}); }
  void want_to_lead();  // as soon as no other voter does
  void cancel_wanting() { tell(quorum_mode::LeadCancelled{}); }
  void on_follow();  // this node has been told to follow another one
  // A question of another voter.
  void ask(const DeferredReply& client, quorum_mode::Event question, bool is_short);

  // ---- What happens to the data.
  void on_confirmed(const replication::ReplicaFeed& replica);
  void on_marker(std::uint64_t epoch);    // a record in the stream: the epoch has begun
  void on_snapshot(std::uint64_t epoch);  // of the history of the new data
  void on_data();
  // Writes the marker of our own epoch. Alone on the node.
  void write_marker();

  // This node has found itself in the roster.
  bool is_voter() const;
  // Whether a replica that says that it is a voter of this group may have our data.
  Result<> admit_replica(const replication::ReplicaProfile& replica) const;
  // The name in repl-voters of this replica of ours; null: it is no voter.
  const std::string* voter_of(const replication::ReplicaFeed& replica) const;
  bool leads() const { return core_->state() == quorum_mode::Voter::State::leading; }
  // It has everything that it ever confirmed.
  bool is_complete() const { return core_->is_sure(); }
  // While it leads: a majority follows.
  bool has_majority() const;
  // For the link to our primary.
  std::uint64_t epoch_min() const;
  std::string bound_group() const;  // empty: it may take the data of any group
  std::string name_for_primary() const { return is_named_by_cluster_ ? core_->self() : ""; }
  std::int64_t fetches_to() const { return is_on() ? core_->offset_min() : 0; }
  bool acks_disk() const;
  // The epoch of the last byte of our data.
  std::uint64_t data_epoch() const { return quorum::number(data_epoch_); }
  std::string info() const;  // lines of INFO replication: quorum_info.cc

 private:
  void tell(const quorum_mode::Event& event);
  quorum_mode::Data data() const;
  void add(quorum_mode::Actions actions);
  void carry_out();
  void carry_out(const quorum_mode::Action& action);
  VoterFiles::Content content() const;
  void store();
  void send(const quorum_mode::Names& voters, VoterQuestion question);
  void reply(const quorum_mode::Reply& action);
  void on_answer(const std::string& voter, const resp::Value& answer);
  void on_refusal(const std::string& voter, Bytes error);
  void find_self();
  quorum_mode::Voter::Circumstances circumstances() const;
  void note_progress();
  void show_voters();
  void hear_silent_replicas(Instant now);
  void begin_leading(quorum_mode::Epoch epoch);
  void leave_leader();
  void follow_leader(const std::string& leader);
  void follow(const std::string& voter);
  void publish();
  dispatch::Standing standing() const;

  Node& node_;
  QuorumOwner& owner_;
  Replicas& replicas_;
  VoterLinks links_;
  VoterFiles files_;
  std::function<bool()> has_slots_;
  std::unique_ptr<quorum_mode::Voter> core_;
  std::deque<quorum_mode::Action> actions_;
  std::size_t stores_due_ = 0;  // Persists among them
  bool is_busy_ = false;
  bool is_named_by_cluster_ = false;
  bool is_detached_ = false;  // see leave_group()
  bool acts_itself_ = false;  // a change of the role is ours, no order from outside
  bool had_majority_ = false;
  quorum_mode::Epoch data_epoch_{}, led_epoch_{};
  std::int64_t marker_end_ = 0;
  std::optional<Instant> without_leader_since_{};
  Instant asked_for_self_at_{};
  std::set<std::string> refusing_;  // voters whose error is in the log
  std::set<std::string> strangers_;
  std::uint64_t last_token_ = 0;
  struct Asker {
    DeferredReply client;
    bool is_short = false;
  };
  std::map<std::uint64_t, Asker> clients_;
};

}  // namespace banyan::node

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

// The interface through which QuorumGroup changes the role of the node.
class QuorumOwner {
 public:
  // The voters have agreed that this node leads. Its history begins with the epoch's marker.
  virtual void lead_epoch(std::uint64_t epoch, const std::string& group) = 0;
  virtual void follow_voter(const replication::Address& voter) = 0;
  // Accepts no more data from primaries of earlier epochs.
  virtual void leave_primary() = 0;
  // The properties of this voter that the link to the primary depends on may have changed.
  virtual void on_group_changed() = 0;
  virtual const replication::ReplicaLink& link() const = 0;  // to our primary

 protected:
  ~QuorumOwner() = default;
};

class QuorumGroup {
 public:
  QuorumGroup(Node& node, QuorumOwner& owner, Replicas& replicas);

  // Call this once after the data were loaded and before any other function, if quorum mode is
  // configured.
  Result<> begin(std::uint64_t data_epoch, bool is_from_aof, bool is_restored);
  bool is_on() const { return core_ != nullptr; }
  void tick();
  // Requires: is_on().
  const quorum_mode::Voter& core() const { return *core_; }
  VoterLinks& links() { return links_; }

  // CONFIG SET repl-voters.
  Result<> change_voters(const quorum_mode::Names& voters);

  // In a cluster, the other voters are informed whether this node has slots.
  void set_has_slots(std::function<bool()> has_slots) { has_slots_ = std::move(has_slots); }

  // ---- Voters that are named by the cluster.
  bool is_named_by_cluster() const { return is_named_by_cluster_; }
  // Sets this node's id, the voters to assume until there is a roster, and the voters of the roster
  // that should remain.
  void set_names(const std::string& self, quorum_mode::Names assumed, quorum_mode::Names wish);
  // Forgets the group and all promises, as if the disk were new. The node accepts no data until it
  // is ordered to follow, leads, or attach() is called.
  void leave_group();
  void attach();
  // Like change_voters(), for a leader.
  Result<> order_voters(const quorum_mode::Names& voters);
  // Asks that node, which need not be a voter, for its state. Returns whether its last reply showed
  // that it belongs to another group.
  bool probe_for_other_group(const std::string& name);

  // ---- Orders from outside.
  void lead();
  void take_over() { tell(quorum_mode::TakeoverOrdered{}); }
  void want_to_lead();  // stands for election as soon as no other voter leads
  void cancel_wanting() { tell(quorum_mode::LeadCancelled{}); }
  void on_follow();  // this node has been ordered to follow another one
  // Handles a request from another voter.
  void ask(const DeferredReply& client, quorum_mode::Event question, bool is_short);

  // ---- What happens to the data.
  void on_confirmed(const replication::ReplicaFeed& replica);
  void on_marker(std::uint64_t epoch);    // the marker of this epoch has arrived in the stream
  void on_snapshot(std::uint64_t epoch);  // a snapshot of this epoch has replaced the data
  void on_data();
  // Writes the marker of our own epoch. Alone on the node.
  void write_marker();

  // Whether this node has found itself in the roster.
  bool is_voter() const;
  // Fails if the replica reports that it is a voter of another group, and so must not get our data.
  Result<> admit_replica(const replication::ReplicaProfile& replica) const;
  // Returns the name of this replica among the voters, or null if it is not a voter.
  const std::string* voter_of(const replication::ReplicaFeed& replica) const;
  bool leads() const { return core_->state() == quorum_mode::Voter::State::leading; }
  // Whether this node has every write that it has ever confirmed.
  bool is_complete() const { return core_->is_sure(); }
  // Whether this node leads and a majority follows it.
  bool has_majority() const;
  // For the link to our primary.
  std::uint64_t epoch_min() const;
  std::string bound_group() const;  // empty if it may accept the data of any group
  std::string name_for_primary() const { return is_named_by_cluster_ ? core_->self() : ""; }
  std::int64_t fetches_to() const { return is_on() ? core_->offset_min() : 0; }
  bool acks_disk() const;
  // The epoch of the last byte of our data.
  std::uint64_t data_epoch() const { return quorum::number(data_epoch_); }
  // Copies the current voters into the setting repl-voters. Each tick does that, too.
  void show_voters();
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
  std::size_t stores_due_ = 0;  // the number of Persist actions in actions_
  bool is_busy_ = false;
  bool is_named_by_cluster_ = false;
  bool is_detached_ = false;  // see leave_group()
  bool acts_itself_ = false;  // the current change of role was not ordered from outside
  bool had_majority_ = false;
  quorum_mode::Epoch data_epoch_{}, led_epoch_{};
  std::int64_t marker_end_ = 0;
  std::optional<Instant> without_leader_since_{};
  Instant asked_for_self_at_{};
  std::set<std::string> refusing_;  // voters whose error has been logged
  std::set<std::string> other_group_voters_;
  std::uint64_t last_token_ = 0;
  struct Asker {
    DeferredReply client;
    bool is_short = false;
  };
  std::map<std::uint64_t, Asker> clients_;
};

}  // namespace banyan::node

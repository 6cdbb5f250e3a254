// Cluster: the core: knows the members of the cluster and the owners of the slots, agrees with the
// other nodes on failures, and replaces failed primaries. Input: events and the time; output:
// actions. state.h lists its parts.
//
// Vocabulary   Timeouts of other nodes are measured in awake time (quorum/awake_clock.h); our own
//              rights expire in real time.
// Invariants   Epochs never decrease, also across a restart from configuration(). What we tell
//              other nodes, and our votes, are on disk before they are sent. The driver calls
//              tick() every kTick, so much later as until_tick() says.
// Threads      None.
// Failure      None of its own. While the disk refuses our state, we cannot vote or take over, and
//              keep sending the state that is on the disk.
#pragma once

#include "base/after_step.h"
#include "protocols/cluster/grants.h"
#include "protocols/cluster/handover.h"
#include "protocols/cluster/open_slots.h"
#include "protocols/quorum/awake_clock.h"

namespace banyan::cluster {

class Cluster {
 public:
  static constexpr Duration kTick = kTickLength, kUrgentTick = quorum::kUrgentTick;
  // A node is pinged at most every kTick, so a shorter timeout could not be noticed.
  static constexpr Duration kNodeTimeoutMin = 5 * kTick;

  // `configuration` has `myself`; `seed` must differ between nodes.
  Cluster(const Configuration& configuration, Settings settings, std::uint64_t seed, Time now);

  void on(const Event& event, Time now, Actions& out);
  void tick(Time now, Actions& out);

  Configuration configuration(Time now) const {
    return write_down(state_, now, clock_.now());
  }  // for Persist
  const State& state() const { return state_; }
  AwakeInstant awake_now() const { return clock_.now(); }
  Duration until_tick() const { return clock_.now() < state_.urgent_until ? kUrgentTick : kTick; }
  // Whether a client's command on this slot may run here.
  bool serves(Slot slot, Instant now) const;
  // Whether any slot of ours may be served: until the lease ends.
  bool serves() const {
    return state_.is_ok && state_.is_acclaimed && state_.told.primary.is_none();
  }
  // We have won an election and will serve soon: clients should wait rather than get an error.
  bool rises(Instant now) const {
    return state_.is_ok && state_.self().is_primary() && !serves() && now < state_.rises_until;
  }
  // If the fence closes (fence.h), it will probably open again soon: clients should wait.
  bool awaits_answers() const {
    return serves() && state_.fence_at != Instant::max() && !state_.is_cut_off;
  }
  void set_settings(Settings settings, Time now, Actions& out);
  // While this is on, no Persist begins. To the protocol, that is the same as a slow disk.
  void postpone_writes(bool on, Time now, Actions& out);

  // ---- Orders of administrators.
  Result<> meet(const Address& address, Time now, Actions& out);
  Result<> forget(const NodeId& id, Time now, Actions& out);
  Result<> replicate(const NodeId& primary, bool has_keys, Time now, Actions& out);
  Result<> fail_over(HandoverKind kind, Time now, Actions& out);
  // Before a shutdown of this primary. False if no replica can take its place.
  bool offer_handover(Time now, Actions& out);
  Result<> add_slots(const SlotSet& slots, Time now, Actions& out);
  Result<> remove_slots(const SlotSet& slots, Time now, Actions& out);
  Result<> set_slot(Slot slot, SetSlotAction order, const NodeId& other, bool has_keys, Time now,
                    Actions& out);
  // Grants slots to a node that has all their data: see grants.h.
  Result<> grant(const SlotSet& slots, const NodeId& to, Time now, Actions& out);
  Result<> take_back_grant(Time now, Actions& out);
  Result<> expect_grant(const SlotSet& slots, const NodeId& from, Time now, Actions& out);
  Result<> bump_epoch(Time now, Actions& out);
  // Only for a node that knows no other: gives each node of a new cluster an epoch of its own.
  Result<> set_config_epoch(Epoch epoch, Time now, Actions& out);
  // Sends a message to the subscribers on all nodes; for a shard channel, on the nodes that have
  // our slots.
  void publish(const Publication& publication, bool is_sharded, Time now, Actions& out);

 private:
  class Invariants;

  template <class F>
  auto run(Time now, Actions& out, F&& act);
  void handle(const Connected& event, Step& step);
  void handle(const Closed& event, Step& step);
  void handle(const Unreadable& event, Step& step);
  void handle(const Received& event, Step& step);
  void handle(const Stored& event, Step& step);
  void handle(const DataSeen& event, Step& step);
  void handle(const LoadSeen& event, Step& step);
  void handle(const Paused& event, Step& step);
  void handle(const Unacknowledged& event, Step& step);
  void on_own_message(const Received& event, Step& step);
  void on_gossip_message(const Received& event, Node* sender, Step& step);
  void hear_gossip(const Received& event, Node* sender, Step& step);
  void on_member_message(const Message& message, Node& sender, Step& step);
  void end_step(Step& step);
  void adopt(Settings settings);

  State state_;
  quorum::AwakeClock clock_;
  bool postpones_writes_ = false;
};

// The invariants above, as checks (invariants.cc).
class Cluster::Invariants {
 public:
  explicit Invariants(const State& state)
      : state_(state), epoch_(state.current_epoch), voted_(state.ballot.last().epoch) {}
  void check() const;

 private:
  const State& state_;
  Epoch epoch_, voted_;
};

}  // namespace banyan::cluster

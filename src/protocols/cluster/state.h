// State: the cluster as one node sees it, itself included.
//
// Data that the parts share. Each part is functions on a Step:
//
//   links       connections, pings, silent nodes   members   MEET, gossip, FORGET
//   failures    agreement on failed nodes          claims    primaries and the owners of slots
//   election    automatic failover                 handover  CLUSTER FAILOVER
//   open_slots  slots moved key by key         grants    the new owner of migrated slots
//   feed        replicas of replicas               search    members with new addresses
//   vanished    machines without power             fence     a cut-off primary stops early
//   comeback    a primary that restarts with fewer data
//   departures  moved slots that their new owner has not saved yet
//   lag_floor   replicas that lag by more than primary-max-lag
//   replica_migration    replicas move to primaries that have none
//
// Vocabulary   A *voter* is a primary that owns slots. A *majority* is one of all voters. *Told* is
//              the part of our state that is on disk, and the only one that other nodes get. So
//              what they rely on is still true after a crash. A *predecessor* of a node is a
//              primary that it replaced, or a predecessor of that one, until the predecessor has
//              become a replica: until then, its data are of an older history.
// Invariants   A slot has at most one owner. Only primaries own slots. current_epoch >= every
//              config_epoch; neither it nor the ballot's epoch decreases.
// Threads      None.
#pragma once

#include <algorithm>
#include <map>

#include "base/link_error.h"
#include "base/rng.h"
#include "protocols/cluster/events.h"
#include "protocols/cluster/nodes_conf.h"
#include "protocols/cluster/undertakings.h"
#include "protocols/quorum/ballot.h"
#include "protocols/quorum/opinions.h"
#include "protocols/quorum/refusals.h"
#include "protocols/quorum/timing.h"
#include "protocols/quorum/vanishing.h"

namespace banyan::cluster {

inline constexpr Duration kTickLength = quorum::kTick;

struct Node {
  bool has(std::uint16_t flag) const { return (flags & flag) != 0; }
  void set(std::uint16_t flag, bool on) {
    flags = static_cast<std::uint16_t>(on ? flags | flag : flags & ~flag);
  }
  bool is_primary() const { return has(kPrimary); }
  bool is_voter() const { return is_primary() && !slots.empty(); }
  bool succeeds(const NodeId& other) const {
    return std::ranges::find(predecessors, other) != predecessors.end();
  }
  bool is_working() const { return !has(kSilent | kFailed | kHandshake | kNoAddress); }
  // For the log: its id, followed by its name and its address as far as they are known.
  std::string label() const;

  NodeId id;
  Address address{};
  Labels labels{};
  NodeId shard{};  // as a primary says of itself: see State::shard_of
  std::uint16_t flags = 0;
  NodeId primary{};
  std::uint64_t offset = 0;
  std::optional<CopyReport> copy{};  // of another replica of our primary
  int priority = kPriorityDefault;   // as a replica: the lowest goes first
  NodeId feeder{};                 // a replica from which it would rather take its data: see feed.h
  bool is_ours = false;            // a server of this make
  bool reads_client_ipv4 = false;  // Redis 8 would take that extension for its secret
  bool is_paused = false;          // as kPaused says
  Marks marks{};                   // of its last PING or PONG

  // Of a primary:
  Epoch config_epoch{};
  SlotSet slots{};
  SlotSet saved_slots{};               // those whose keys are on its disk: see departures.h
  SlotSet released{};                  // of its slots: those that it does not claim any more
  Instant released_at{};               // since then there are some
  std::vector<NodeId> predecessors{};  // the last one first
  Epoch won_epoch{};                   // in which it took its predecessor's place, or later
  // Its latest statement about itself: an older message may still arrive.
  Epoch shown_epoch{};
  std::uint64_t statement = 0;  // the newest of it: see message.h
  Instant shown_at{};

  // The link that we opened.
  std::uint64_t link = 0;  // 0: none
  bool is_connected = false;
  AwakeInstant linked_at{}, created_at{};
  AwakeInstant changed_at{};   // when others had reason to talk of it
  std::uint32_t mentions = 0;  // since then, in what we told others
  void note_change(AwakeInstant now) {
    changed_at = now;
    mentions = 0;
  }
  std::vector<Instant> pings{};                 // sent on this link, not answered
  std::optional<AwakeInstant> waiting_since{};  // for any answer, on whatever link
  Instant heard_at{};                           // by whatever message
  Instant answered_at{};                        // when the last ping that it answered was sent
  Instant pinged_at{};
  LinkError link_error{};
  std::uint64_t judged_link = 0;  // the last that has brought an answer, or the present error

  // See members.h.
  bool may_not_know_us = false;
  std::optional<AwakeInstant> readmitted_at{};

  std::uint64_t search_link = 0;  // see search.h; 0: none
  AwakeInstant searched_at{};

  quorum::OpinionsOf<NodeId> reports{};  // of voters: it is silent
  AwakeInstant failed_at{};

  // Whether its process has ended: see failures.h.
  bool has_broken = false;      // our link, and it has answered on none since
  bool has_hung_up = false;     // since its last answer: one of the links was closed in order
  quorum::Refusals refusals{};  // since then; the break counts as the first
  std::uint64_t its_link = 0;   // the inbound link on which we heard it last; 0: closed
  quorum::OpinionsOf<NodeId> end_reports{};
  AwakeInstant end_told_at{};
  bool is_replaced_soon = false;  // it failed because of that

  // Whether its machine has vanished: see vanished.h.
  quorum::Vanishing vanishing{};
  AwakeInstant suspected_until{};  // by one of its deputies
  quorum::OpinionsOf<NodeId> vanish_reports{};

  // Of a replica, while we come back: see comeback.h.
  std::optional<Instant> loading_at{};  // when it last said that it is loading
  std::optional<Instant> loaded_at{};   // when it first said that it is not
  Instant load_logged_until{};

  // Of a primary: see lag_floor.h.
  std::optional<quorum::Position> floor{};  // at offset 0 if it has no bound; nullopt: not told yet
  std::optional<Instant> behind_since{};    // when it first told us that it is behind
  std::optional<bool> has_bound{};          // nullopt: not told yet
  bool knows_our_floor = false;             // it has told us so since our start

  // See fence.h.
  std::optional<Instant> deputy_until{};  // it is our deputy, and its term ends then
  Instant appointed_until{};              // until then our answers may tell it so
  Instant vouched_at{};                   // for us
  Instant fenced_until{};                 // we are its deputy
  Instant disowned_until{};               // by us

  std::optional<Instant> failure_told_at{};  // by FAIL: see failures.h
  NodeId voted_for{};                        // our last vote for one of its replicas
  AwakeInstant voted_at{};
  std::optional<AwakeInstant> orphaned_since{};
};

struct Settings {
  // A primary that comes back serves no clients for this long, so that other nodes can tell it that
  // it was replaced.
  Duration return_delay() const { return std::clamp<Duration>(node_timeout, 500ms, 5s); }
  // A primary that stops serving stays silent at least this long, even across a restart.
  Duration quiet_time() const { return return_delay() / 4; }

  Duration node_timeout = 15s;
  bool watches = false;  // a primary whose machine has vanished is replaced before node_timeout
  Duration ping_pause = 0ms;  // between pings to one node; 0, or longer: a third of node_timeout
  Duration ban = 60s;         // for which a forgotten node stays so
  Duration handover_timeout = 5s;
  std::int64_t validity_factor = 10;  // 0: a replica takes over however old its data are
  std::size_t migration_barrier = 1;
  bool migrates_replicas = true;
  bool stays_in_shard = false;  // in quorum mode: its shard counts on what it has confirmed
  bool needs_full_coverage = true;
  bool no_failover = false;
  int priority = kPriorityDefault;
  Address announced{};  // host empty, ports 0: what the links and the server say
  Labels labels{};
  bool operator==(const Settings&) const = default;
};

struct Told {
  Epoch current_epoch{}, config_epoch{}, won_epoch{};
  NodeId primary{};
  SlotSet slots{};
  std::vector<OpenSlot> open_slots{};  // of a primary, to its replicas
  bool operator==(const Told&) const = default;
};

// The slots that a primary has reported as left (departures.h), and its offset at that moment.
struct LeftSlots {
  NodeId primary{};
  SlotSet slots{};
  std::uint64_t offset = 0, statement = 0;
};

struct State {
  State(const NodeId& me, std::uint64_t seed) : id(me), rng(seed), self_(nodes[me]) {}
  State(const State&) = delete;

  Node& self() { return self_; }
  const Node& self() const { return self_; }
  Node* find(const NodeId& node);
  const Node* find(const NodeId& node) const { return const_cast<State*>(this)->find(node); }
  std::string label_of(const NodeId& node) const;  // only the id, if the node is unknown
  Node* owner(Slot slot);
  const Node* owner(Slot slot) const { return const_cast<State*>(this)->owner(slot); }
  Node* my_primary() { return find(self().primary); }
  // The primary whose shard this node is in: itself, or the one at the end of its chain.
  const Node& leader_of(const Node& node) const;
  // A primary and its replicas tell one id, that of the primary: Redis 7.2 and later and Valkey do
  // not start with a nodes.conf in which a replica has another one. A primary of Redis 7.0 says
  // none: then it is the id of that node.
  const NodeId& shard_of(const Node& node) const;
  std::size_t voters() const;
  Instant serves_until() const { return std::min(lease_until, fence_at); }

  const NodeId id;
  Settings settings{};
  std::map<NodeId, Node> nodes;
  std::map<std::uint64_t, NodeId> links;     // that we opened
  std::map<std::uint64_t, NodeId> searches;  // by their links
  std::uint64_t last_link = 0;
  std::map<NodeId, AwakeInstant> banned;  // by FORGET, until then
  AwakeInstant joining_until{};           // see members.h
  std::vector<GossipEntry> gossip;        // what we tell of others until the next tick
  std::vector<NodeId> ended;              // likewise: voters whose process has ended
  AwakeInstant urgent_until{};            // a link broke: a process may have ended
  bool is_gossip_told = false;
  std::vector<OpenSlot> open_slots;  // ours, or our primary's; sorted
  Instant open_slots_told_at{};
  LeftSlots primarys_left{};
  Epoch current_epoch{};
  quorum::Ballot ballot;
  quorum::Promises promises;
  Told told, writing;
  std::uint64_t statement = 0;  // the number of `told`
  std::vector<PendingVote> pending_votes;
  std::vector<VoteRequest> vote_requests;  // that we may still grant
  Election election;
  std::string obstacle{};  // to it, as the log was told
  Handover handover;
  std::optional<Grant> grant;
  Expected expected;
  std::optional<Adopted> adopted;
  DataSeen data;
  bool inherits = false;  // our data are all that our primary's predecessor had
  NodeId fed_by{};        // the node that sends us data: see feed.h
  AwakeInstant shuns_feeder_until{};
  bool is_fed = false;    // our data come from a primary, until Lead says that they do not
  bool is_ok = false;     // as CLUSTER INFO says: cluster_state
  Instant lease_until{};  // the majority has heard of us since
  Instant led_since{};    // since then our disk says that we lead
  std::optional<Instant> known_since{};  // since then a majority has heard that
  bool is_acclaimed = false;             // so no other node can serve our slots
  Instant rises_until{};                 // by then it should be
  // Until then, the primary that we replace, or are about to, serves no clients.
  Instant quiet_until = Instant::max();
  // If this node took the place of a voter: that voter may have voted in epochs up to this one.
  // None: not known yet.
  std::optional<Epoch> votes_above = Epoch{};
  Instant minority_at{};              // when we last had no majority
  bool was_ok = false;                // since then
  Instant fence_at = Instant::max();  // when it closes: see fence.h
  bool is_cut_off = false;            // it has closed, and no majority is within reach
  std::optional<EarlyWin> early_win;  // by which we came to lead
  bool suspects_primary = false;      // see vanished.h
  Instant comeback_until{};           // see comeback.h
  bool awaits_replicas = false;
  std::optional<Behind> behind;
  quorum::Position told_floor{};  // to all voters at once: see lag_floor.h
  Instant floor_told_at{};
  bool is_below_own_floor = false;  // this primary has restarted with less than its former floor
  Rng rng;

 private:
  Node& self_;
};

// What the parts share while one event is handled.
struct Step {
  AwakeInstant now;
  Instant real;
  UnixMs wall;
  State& state;
  Actions& out;
  // This process was busy or stopped until now: messages from that time have not been read yet.
  bool is_late = false;
  std::optional<LinkId> answers_on{};  // the link of the request, which gets the answer

  Node& self() { return state.self(); }
  void changed() { state.promises.make(); }  // to be written, and told when it is
  void see_epoch(Epoch epoch);
  // Sends only to nodes that we have a link to; others miss the message.
  void send(const Node& node, Message message);
  void send_all(const Message& message);
  Message message(MessageType type);  // its header
  void end_handover();                // ours, or the one that a replica asked for
  void log(Level level, std::string text) { out.push_back(LogLine{level, std::move(text)}); }
};

Told tell(const State& state);  // what a header says of us, as it is now
Configuration write_down(const State& state, Time now, AwakeInstant awake);
void restore(const Configuration& configuration, Instant now, AwakeInstant awake, State& state);

}  // namespace banyan::cluster

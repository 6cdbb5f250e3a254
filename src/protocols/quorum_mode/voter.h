// Voter: one node's part in a group whose writes are *certain* when a majority of its voters has
// them (repl-ack-mode quorum). It decides which voter may lead, and which writes are certain.
//
//   following  takes the writes of a leader, or waits for one
//   asking     has been told to lead, and asks the other voters for their promise
//   fetching   has a majority, and takes from another voter what that one has more
//   leading    serves clients; a write is answered when it is certain
//
// Vocabulary   An *epoch* has at most one leader. A voter that *promises* an epoch to a candidate
//              takes nothing more from leaders of earlier epochs. The *rank* of a voter says how
//              far its data go. The first record of an epoch is its *marker*. A voter that may have
//              lost data it had confirmed (it restarted) is not *sure*, until it has again what
//              the leader had after the restart.
// Invariants   What was certain once is in the data of every later leader: any two majorities share
//              a voter, and the leader of an epoch begins with the highest rank of a majority.
//              Nothing becomes certain before the marker of its leader's epoch is.
//              Confirmations count from voters that have promised the epoch: one that loses its
//              data must not become sure again with those of an earlier leader.
//              A leader changes the roster (roster.h) by one voter, so that the majorities before
//              and after share a voter, too. It does so only when the roster is *settled*: a
//              majority has it with the stamp of this epoch, and has all that was certain before.
//              No vote counts from a voter with a later roster than the candidate's. So a candidate
//              that is two changes behind learns of it from its own majority.
//              Nothing is promised to a node outside the roster, and strangers count for nothing.
//              Without a majority of sure voters, a leader needs the promises of all that can vote,
//              and of a majority: then no data can be more complete. The operator can *force* a
//              list without the voters that are gone, by making it the wish of all that it names,
//              or by ordering a *takeover*: the list is then that of the voters that answer.
// Threads      None.
// Failure      Lost messages are repeated by tick(). A voter that cannot store its promise does not
//              give it: Persist is a barrier.
//
// The driver   carries out the actions in order, and what follows Persist when the disk has it. It
//              follows only primaries whose epoch is at least epoch_min(). After Fetch it takes no
//              snapshot with less than that voter told of: it may have restarted since.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/log_line.h"
#include "base/time.h"
#include "protocols/quorum_mode/electorate.h"
#include "protocols/quorum_mode/peers.h"

namespace banyan::quorum_mode {

// What the core must know of the node's data when it is called.
struct Data {
  Rank rank{};
  Epoch leader{};          // of the primary whose stream arrives now; 0: none, or it has no epochs
  bool is_linked = false;  // to the primary that it follows, and has all of its data
  bool is_receiving = false;  // from that primary, perhaps a snapshot
  bool is_foreign = false;    // they are of another group, and their rank is 0
  bool is_stored = true;      // every Persist so far is on the disk
  // Data that went on without quorum mode have epoch 0, but contain the group's up to this rank.
  Rank continued{};

  bool has_all_of(Rank other) const {
    return other <= rank || (other.epoch <= continued.epoch && other.offset <= continued.offset);
  }
};

// ---- Events.
struct LeadOrdered {};      // REPLICAOF NO ONE, or an election of the cluster
struct LeadWanted {};       // started as a primary: leads if no other node does
struct FollowOrdered {};    // REPLICAOF
struct LeadCancelled {};    // takes LeadWanted back, unless the voters are being asked already
struct TakeoverOrdered {};  // as LeadOrdered, but the voters that stay silent are given up
struct FoundSelf {          // this name in the lists is ours
  std::string name;
};
struct VotersOrdered {  // CONFIG SET repl-voters; requires that objection_to() has none
  Names voters;
};
// Questions and answers of versions before rosters have none.
struct PromiseAsked {
  std::uint64_t token = 0;  // for the answer
  Promise wanted;
  std::optional<Roster> roster{};
};
// Another voter says that it leads.
struct LeaderHeard {
  std::uint64_t token = 0;
  Promise leader;
  std::int64_t end = 0;  // of its log when it said so
  std::optional<Roster> roster{};
};
struct StateAsked {
  std::uint64_t token = 0;
  std::optional<std::string> asker{};  // nullopt: it does not say
  std::optional<Roster> roster{};
};
struct Answered {
  std::string voter;
  Answer answer;
};
// The server at this address does not know the questions (Redis). Its confirmations do not count,
// so it has no more to give than a voter that has lost all data.
struct CannotVote {
  std::string voter;
};
struct MarkerWritten {  // after Lead
  std::int64_t end = 0;
};
struct Confirmed {  // a voter has our log so far
  std::string voter;
  std::int64_t offset = 0;
};
struct DataChanged {};  // of a voter that follows or fetches
using Event = std::variant<LeadOrdered, LeadWanted, FollowOrdered, LeadCancelled, TakeoverOrdered,
                           FoundSelf, VotersOrdered, PromiseAsked, LeaderHeard, StateAsked,
                           Answered, CannotVote, MarkerWritten, Confirmed, DataChanged>;

// ---- Actions.
struct Persist {  // and the seat
  Promise promise;
};
struct LeaveLeader {
};  // take nothing more from the primary we follow; if we lead, serve no clients
struct Reply {
  std::uint64_t token = 0;
  Answer answer;
};
struct AskPromise {
  std::vector<std::string> voters;
  Promise wanted;
};
struct AskState {
  std::vector<std::string> voters;
};
struct Announce {  // that we lead
  std::vector<std::string> voters;
  Promise leader;
};
struct Fetch {  // follow this voter until its data are ours
  std::string voter;
};
struct Lead {  // begin a new history with this epoch, write its marker, serve clients
  Epoch epoch{};
};
struct Follow {
  std::string leader;
};
using Action = std::variant<LogLine, Persist, LeaveLeader, Reply, AskPromise, AskState, Announce,
                            Fetch, Lead, Follow>;
using Actions = std::vector<Action>;

class Voter {
 public:
  enum class State : std::uint8_t { following, asking, fetching, leading };
  static constexpr Duration kRepeat = 200ms;  // of questions without an answer
  static constexpr Duration kAnnounce = 1s;   // of a leader; others ask as often how all are
  static constexpr Duration kFetchPatience = 3s;
  // A voter that gave up for another candidate asks again if that one does not lead by then.
  static constexpr Duration kTurn = 2s;
  // Without any order, a voter stands after so long without a leader: if the voter that it follows
  // is there and has none either, or else.
  static constexpr Duration kAdrift = 3s, kAbandoned = 60s;
  // An order to take over must not give up voters that fall silent much later.
  static constexpr Duration kTakeoverLasts = 10s;
  // The files of an only voter may be a backup from before others joined. After its start it waits
  // so long for their questions, which bring the later roster.
  static constexpr Duration kListen = 2 * kAnnounce;

  // So long a leader waits for a majority that answers it to begin to replicate from it.
  static constexpr Duration kUnfollowed = 10s;

  struct Circumstances {
    Duration patience = 1s;       // repl-ack-timeout
    Duration slowness{};          // how long a promise takes to reach a disk, here or elsewhere
    bool stands_unasked = false;  // see kAdrift
    std::string upstream{};       // the voter that this node is told to follow
    std::size_t linked = 0;       // the voters that have a replication link to this node
  };

  // `stored`: the last promise on the disk. `is_sure`: all that this node ever confirmed is there.
  Voter(Promise stored, bool is_sure, Electorate electorate = {})
      : electorate_(std::move(electorate)), promise_(std::move(stored)), is_sure_(is_sure) {}

  // The name of this node, and the voters until a leader has made a roster.
  void set_voters(std::string self, Names voters);
  // As if the configuration file named these voters.
  void set_wish(Names voters) { electorate_.set_wish(std::move(voters), false); }
  void set_circumstances(Circumstances now);
  const Circumstances& circumstances() const { return circumstances_; }
  // Why the voters may not be changed to these now; empty: they may.
  std::string objection_to(const Names& voters, const Data& data, Instant now) const;

  void on(const Event& event, const Data& data, Instant now, Actions& out);
  void tick(const Data& data, Instant now, Actions& out);

  State state() const { return state_; }
  const Promise& promise() const { return promise_; }
  bool is_sure() const { return is_sure_; }
  const std::string& self() const { return self_; }
  bool is_voter() const { return electorate_.has(self_); }
  // Only its own settings name it: the others have a roster without it.
  bool is_left_out() const;
  const Names& voters() const { return electorate_.voters(); }
  const Electorate& electorate() const { return electorate_; }
  // It led, lost touch with the majority, and has heard of no leader since.
  bool has_stepped_down() const { return has_stepped_down_; }
  // For how long no leader has announced itself, not counting the time that this process stood
  // still.
  Duration leaderless_for() const { return now_ ? *now_ - leader_heard_at_ : Duration{}; }
  // What this node may follow.
  Epoch epoch_min(const Data& data) const {
    return state_ == State::fetching ? wanted_.epoch : std::max(promise_.epoch, data.rank.epoch);
  }
  // Of a snapshot of that epoch; 0 unless it fetches.
  std::int64_t offset_min() const { return state_ == State::fetching ? wanted_.offset : 0; }
  // Up to this offset, the writes of the present leader, this node, are certain.
  std::int64_t certain() const { return certain_; }
  // While leading: a majority confirms, and has confirmed all that is older than `patience`. A new
  // leader has that much time until the others have found it.
  bool has_majority(const Data& data, Duration patience, Instant now) const;
  const Peers& peers() const { return peers_; }

 private:
  friend struct VoterMemory;  // of the model, which compares states
  void handle(const LeadOrdered& event, const Data& data, Instant now, Actions& out);
  void handle(const LeadWanted& event, const Data& data, Instant now, Actions& out);
  void handle(const FollowOrdered& event, const Data& data, Instant now, Actions& out);
  void handle(const LeadCancelled& event, const Data& data, Instant now, Actions& out);
  void handle(const TakeoverOrdered& event, const Data& data, Instant now, Actions& out);
  void handle(const FoundSelf& event, const Data& data, Instant now, Actions& out);
  void handle(const VotersOrdered& event, const Data& data, Instant now, Actions& out);
  void handle(const PromiseAsked& event, const Data& data, Instant now, Actions& out);
  void handle(const LeaderHeard& event, const Data& data, Instant now, Actions& out);
  void handle(const StateAsked& event, const Data& data, Instant now, Actions& out);
  void handle(const Answered& event, const Data& data, Instant now, Actions& out);
  void handle(const CannotVote& event, const Data& data, Instant now, Actions& out);
  void handle(const MarkerWritten& event, const Data& data, Instant now, Actions& out);
  void handle(const Confirmed& event, const Data& data, Instant now, Actions& out);
  void handle(const DataChanged& event, const Data& data, Instant now, Actions& out);

  std::size_t majority() const { return electorate_.majority(); }
  Names without_self(Names names) const;
  Names others() const { return without_self(electorate_.known()); }
  void pass_time(const Data& data, Instant now);
  void tick_following(const Data& data, Instant now, Actions& out);
  void tick_leading(const Data& data, Instant now, Actions& out);
  bool is_adrift(Instant now) const;
  bool is_forsaken(Instant now);
  void announce(Instant now, Actions& out);
  void give_up(Actions& out);
  void yield_turn(Instant now, Actions& out);
  Duration split_patience() const;
  bool follows_us(const Answer& answer) const;
  bool may_start(Instant now) const;
  void ask(const Data& data, Instant now, Actions& out);
  void decide(const Data& data, Instant now, Actions& out);
  void lead(Instant now, Actions& out);
  void be_sure_if_complete(const Data& data);
  bool has_promised(const Peer& peer) const;
  void find_certain(const Data& data, Instant now);
  Answer answer(const Data& data) const;

  // Rosters: voter_rosters.cc.
  bool admits(const Promise& claim, const std::optional<Roster>& roster, bool is_leader,
              Actions& out);
  // These two return whether our roster has changed.
  bool hear_roster(const Roster& theirs, bool names_us, Actions& out);
  bool hear_list_of_old_leader(const Answered& event);
  bool is_settled(const Data& data, const Names& next) const;
  bool is_wish_shared(Instant now) const;
  bool is_wish_forced(Instant now) const;
  bool takes_over(Instant now) const { return now < takeover_until_; }
  Names forced_voters(Instant now) const;  // empty: no list is forced
  void keep_roster(const Data& data, Instant now, Actions& out);
  void change_roster(Names voters, Instant now, Actions& out);

  std::string self_;  // empty: not found yet
  Electorate electorate_;
  Circumstances circumstances_;
  State state_ = State::following;
  Promise promise_;
  bool is_sure_;
  bool wants_to_lead_ = false;
  bool has_stepped_down_ = false;
  std::optional<Instant> now_{};  // of the last call
  Instant leader_heard_at_{};
  std::optional<Instant> adrift_since_{};
  Instant takeover_until_{};
  Instant listens_until_{};
  Epoch seen_{};                         // the highest that any voter has promised
  std::map<std::string, Answer> votes_;  // while asking
  std::set<std::string> cannot_vote_;    // while asking
  Names elected_by_;                     // the list in which the votes were counted
  Rank wanted_{};                        // while fetching,
  std::string source_;                   // from this voter
  Instant stood_at_{}, asked_at_{}, linked_at_{}, led_at_{};
  // While not sure: what the leader had after our restart.
  std::optional<Rank> complete_from_{};
  // While leading.
  std::optional<std::int64_t> marker_end_{};
  std::int64_t certain_ = 0;
  Instant certain_at_{};  // when it moved, or nothing was left to confirm
  Instant announced_at_{};
  Instant followed_at_{};                      // by a majority
  Instant replicated_at_{};                    // likewise
  bool was_settled_ = false;                   // the present roster
  std::optional<std::int64_t> roster_from_{};  // what earlier rosters made certain ends before this
  Names earlier_voters_;                       // before the last change in this epoch
  Peers peers_;
};

const char* to_string(Voter::State state);

}  // namespace banyan::quorum_mode

// Voter: the state machine of one node in quorum mode (repl-ack-mode quorum). A write is *certain*,
// or committed, when a majority of the voters has it. Voter decides which node may lead, and which
// writes are certain. docs/internals/protocols/quorum.md describes the protocol.
//
//   following  replicates from a leader, or waits for one
//   asking     is a candidate, and asks the other voters for their promises
//   fetching   has won a majority, and copies the writes that it lacks from another voter
//   leading    serves clients, and replies to a write when that write is certain
//
// Vocabulary   An *epoch* has at most one leader. A voter that *promises* an epoch to a candidate
//              accepts no more data from leaders of earlier epochs. The *rank* of a voter is the
//              position that its data have reached. The first record of an epoch is its *marker*. A
//              voter that has restarted may have lost writes that it had confirmed. It is not
//              *sure* until it has caught up with the data that the leader had after the restart.
// Invariants   A write that has become certain is in the data of every later leader, because any
//              two majorities share a voter, and a new leader starts with the highest rank in a
//              majority. No write becomes certain before the marker of its leader's epoch does.
//              Only the confirmations of voters that have promised the epoch count. Otherwise a
//              voter that loses its data could become sure again with the data of an earlier
//              leader.
//              A leader changes the roster (roster.h) by one voter at a time, so that the old and
//              the new majorities share a voter too. It does so only when the roster is *settled*,
//              which means that a majority has stored it with the stamp of this epoch and has all
//              writes that were certain before.
//              The vote of a voter whose roster is later than the candidate's does not count. A
//              candidate that has missed two changes therefore learns of them from its own
//              majority.
//              A voter promises nothing to a node outside its roster, and ignores other groups.
//              Without a majority of sure voters, a candidate needs the promises of all voters that
//              can vote, and these must be a majority. No voter can then have more complete data.
//              The operator can *force* a list without the voters that are gone, either by making
//              it the wish of all voters that it names, or by ordering a *takeover*. After a
//              takeover, the list consists of the voters that answered.
//              A restore (restore_watch.h) gives up certain writes on purpose.
// Threads      None.
// Failure      tick() repeats messages that were lost. A voter that cannot persist its promise does
//              not give it, because later actions wait for Persist.
//
// The driver   carries out the actions in order. Actions after a Persist wait until the data are on
//              disk. The driver follows only primaries whose epoch is at least epoch_min(). After
//              Fetch, it refuses a snapshot with less data than that voter reported, because the
//              voter may have restarted since then.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/after_step.h"
#include "base/log_line.h"
#include "base/time.h"
#include "protocols/quorum/timing.h"
#include "protocols/quorum_mode/electorate.h"
#include "protocols/quorum_mode/forced_voters.h"
#include "protocols/quorum_mode/peers.h"
#include "protocols/quorum_mode/restore_watch.h"
#include "protocols/quorum_mode/term.h"

namespace banyan::quorum_mode {

// The state of the node's data, which the driver passes with each call.
struct Data {
  Rank rank{};
  // The epoch of the primary whose stream is arriving; 0 if there is none or it has no epochs.
  Epoch leader{};
  bool is_linked = false;       // it is connected to its primary and has synchronised with it
  bool is_receiving = false;    // it is receiving the stream or a snapshot from that primary
  bool is_foreign = false;      // the data belong to another group, so their rank is 0
  bool is_stored = true;        // every Persist so far is on the disk
  bool awaits_answers = false;  // a request to a voter is outstanding
  // If the node has run without quorum mode, its data have epoch 0. They still contain the group's
  // writes up to this rank.
  Rank continued{};

  bool has_all_of(Rank other) const {
    return other <= rank || (other.epoch <= continued.epoch && other.offset <= continued.offset);
  }
};

// ---- Events.
struct LeadOrdered {};      // REPLICAOF NO ONE, or an election of the cluster
struct LeadWanted {};       // the node started as a primary, and leads if no other node does
struct FollowOrdered {};    // REPLICAOF
struct LeadCancelled {};    // cancels LeadWanted, unless the election has already begun
struct TakeoverOrdered {};  // like LeadOrdered, but voters that stay silent are removed
struct FoundSelf {          // this node has found its own name in the list of voters
  std::string name;
};
struct VotersOrdered {  // CONFIG SET repl-voters; objection_to() must have accepted the list
  Names voters;
};
// Requests and answers in the short form (docs/internals/protocols/quorum.md) carry no roster.
struct PromiseAsked {
  std::uint64_t token = 0;  // identifies the request in the Reply
  Promise wanted;
  std::optional<Roster> roster{};
};
// Another voter announces that it is the leader.
struct LeaderHeard {
  std::uint64_t token = 0;
  Promise leader;
  std::int64_t end = 0;  // the end of its log at the time of the announcement
  std::optional<Roster> roster{};
};
struct StateAsked {
  std::uint64_t token = 0;
  std::optional<std::string> asker{};  // nullopt if the request does not name its sender
  std::optional<Roster> roster{};
};
struct Answered {
  std::string voter;
  Answer answer;
};
// The server at this address, such as a Redis, does not know the QUORUM command. Its confirmations
// never count, so it is treated like a voter that has lost all its data.
struct CannotVote {
  std::string voter;
};
struct DataRestored {};  // the node has started from a backup that the group is to take over
struct RestoreHeard {    // that voter is loading such a backup, or wants to lead with it
  std::string voter;
};
struct MarkerWritten {  // after Lead
  std::int64_t end = 0;
};
struct Confirmed {  // a voter has our log up to this offset
  std::string voter;
  std::int64_t offset = 0;
};
struct DataChanged {};  // this voter has received data while following or fetching
using Event =
    std::variant<LeadOrdered, LeadWanted, FollowOrdered, LeadCancelled, TakeoverOrdered, FoundSelf,
                 VotersOrdered, PromiseAsked, LeaderHeard, StateAsked, Answered, CannotVote,
                 DataRestored, RestoreHeard, MarkerWritten, Confirmed, DataChanged>;

// ---- Actions.
struct Persist {  // store this promise and the current Seat
  Promise promise;
};
// Accept no more data from our primary. If this node leads, stop serving clients.
struct LeaveLeader {};
struct Reply {
  std::uint64_t token = 0;
  Answer answer;
  bool tells_restore = false;  // instead of the answer, which causes RestoreHeard there
};
struct AskPromise {
  std::vector<std::string> voters;
  Promise wanted;
};
struct AskState {
  std::vector<std::string> voters;
};
struct Announce {  // announce that this node is the leader
  std::vector<std::string> voters;
  Promise leader;
};
struct Fetch {  // replicate from this voter until we have its data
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
  static constexpr Duration kRepeat = 200ms;  // between repeats of an unanswered request
  // The interval between a leader's announcements. Other voters poll each other just as often.
  static constexpr Duration kAnnounce = quorum::kAckPeriod;
  static constexpr Duration kFetchTimeout = 3s;
  // A voter that has yielded to another candidate stands again if that candidate does not lead
  // within this time.
  static constexpr Duration kTurn = 2 * kAnnounce;
  // A voter stands for election unasked after this long without a leader. kAdrift applies if the
  // voter that it follows answers and has no leader either, and kAbandoned applies otherwise.
  static constexpr Duration kAdrift = 3s, kAbandoned = 60s;
  // A takeover expires after this time, so that it cannot remove voters that fall silent much
  // later.
  static constexpr Duration kTakeoverLasts = 10s;
  // The files of a sole voter may be a backup from before other voters joined. After its start, it
  // waits this long for their requests, which would carry the later roster.
  static constexpr Duration kListen = 2 * kAnnounce;

  // If a majority answers the leader but does not replicate from it, the leader steps down after
  // this time.
  static constexpr Duration kUnfollowed = 10s;
  static_assert(kRepeat < kAnnounce && 2 * kAnnounce < Peers::kSilence,
                "one lost announcement must not make a leader silent");
  static_assert(Peers::kFirstAnswers >= kAnnounce,
                "a leader must be heard before a new voter stands");
  static_assert(kAdrift > Peers::kSilence && kAbandoned > kAdrift,
                "a leader must have stepped down before voters stand unasked");
  static_assert(kUnfollowed > Peers::kSilence + quorum::kReplicaRetry,
                "voters must have time to connect");
  static_assert(kTakeoverLasts > 2 * Peers::kSilence,
                "a takeover must outlast the silence that it waits for");
  static_assert(kFetchTimeout > 2 * quorum::kReplicaRetry,
                "a candidate must get a second attempt to fetch");

  struct Circumstances {
    Duration ack_timeout = 1s;    // repl-ack-timeout
    Duration slowness{};          // how long this or another voter takes to persist a promise
    bool stands_unasked = false;  // see kAdrift
    std::string upstream{};       // the voter that this node is configured to follow
    std::size_t linked = 0;       // how many voters have a replication link to this node
  };

  // `stored` is the last promise on disk. `is_sure` means that this node still has every write that
  // it has ever confirmed.
  Voter(Promise stored, bool is_sure, Electorate electorate = {})
      : electorate_(std::move(electorate)), promise_(std::move(stored)), is_sure_(is_sure) {}

  // Sets the name of this node, and the voters that apply until a leader has created a roster.
  void set_voters(std::string self, Names voters);
  // Has the same effect as naming these voters in the configuration file.
  void set_wish(Names voters) { electorate_.set_wish(std::move(voters), false); }
  void set_circumstances(Circumstances now);
  const Circumstances& circumstances() const { return circumstances_; }
  // Returns why the voters cannot be changed to this list now, or an empty string if they can.
  std::string objection_to(const Names& voters, const Data& data, Instant now) const;

  void on(const Event& event, const Data& data, Instant now, Actions& out);
  void tick(const Data& data, Instant now, Actions& out);

  State state() const { return state_; }
  const Promise& promise() const { return promise_; }
  bool is_sure() const { return is_sure_; }
  const std::string& self() const { return self_; }
  bool is_voter() const { return electorate_.has(self_); }
  // Whether only this node's own settings name it as a voter, while the others have a roster
  // without it.
  bool is_left_out() const;
  const Names& voters() const { return electorate_.voters(); }
  const Electorate& electorate() const { return electorate_; }
  // Whether this node was the leader, lost touch with the majority, and has not heard of a leader
  // since.
  bool has_stepped_down() const { return has_stepped_down_; }
  // The time since a leader last announced itself, excluding any time in which this process was not
  // running.
  Duration leaderless_for() const { return now_ ? *now_ - leader_heard_at_ : Duration{}; }
  // The lowest epoch of a primary that this node may follow.
  Epoch epoch_min(const Data& data) const {
    return state_ == State::fetching ? wanted_.epoch : std::max(promise_.epoch, data.rank.epoch);
  }
  // The lowest acceptable offset of a snapshot of that epoch. It is 0 unless this node is fetching.
  std::int64_t offset_min() const { return state_ == State::fetching ? wanted_.offset : 0; }
  // While this node leads, its writes are certain up to this offset.
  std::int64_t certain() const { return term_.certain(); }
  // Whether this node leads and a majority keeps confirming, with no write unconfirmed for longer
  // than `ack_timeout`. A new leader is allowed the same time for the others to connect to it.
  bool has_majority(const Data& data, Duration ack_timeout, Instant now) const;
  const Peers& peers() const { return peers_; }

 private:
  friend struct VoterMemory;  // used by the model test to compare states
  class Invariants;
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

  GroupView group() const { return {self_, promise_.epoch, electorate_, peers_}; }
  std::size_t majority() const { return electorate_.majority(); }
  Names without_self(Names names) const;
  Names others() const { return without_self(electorate_.known()); }
  void pass_time(const Data& data, Instant now);
  void tick_following(const Data& data, Instant now, Actions& out);
  void tick_leading(const Data& data, Instant now, Actions& out);
  bool is_adrift(Instant now) const;
  void announce(Instant now, Actions& out);
  void give_up(Actions& out);
  void yield_turn(Instant now, Actions& out);
  Duration split_vote_delay() const;
  bool follows_us(const Answer& answer) const;
  bool may_start(Instant now) const;
  void ask(const Data& data, Instant now, Actions& out);
  void decide(const Data& data, Instant now, Actions& out);
  void lead(Instant now, Actions& out);
  void be_sure_if_complete(const Data& data);
  Answer answer(const Data& data) const;

  // The functions for rosters are in voter_rosters.cc.
  bool admits(const Promise& claim, const std::optional<Roster>& roster, bool is_leader,
              Actions& out);
  // These two return whether our roster has changed.
  bool hear_roster(const Roster& theirs, bool names_us, Actions& out);
  bool hear_list_of_old_leader(const Answered& event);
  void keep_roster(const Data& data, Instant now, Actions& out);
  void change_roster(Names voters, Instant now, Actions& out);

  std::string self_;  // empty until this node has found its name
  Electorate electorate_;
  Circumstances circumstances_;
  State state_ = State::following;
  Promise promise_;
  bool is_sure_;
  bool wants_to_lead_ = false;
  bool has_stepped_down_ = false;
  RestoreWatch restore_;
  std::optional<Instant> now_{};  // the time of the last call
  Instant leader_heard_at_{};
  std::optional<Instant> adrift_since_{};
  Instant listens_until_{};
  Epoch seen_{};                         // the highest epoch that any voter has promised
  std::map<std::string, Answer> votes_;  // while asking
  std::set<std::string> cannot_vote_;    // while asking
  Names elected_by_;                     // the list in which the votes were counted
  Rank wanted_{};                        // while fetching: the rank to reach
  std::string source_;                   // while fetching: the voter that has that rank
  Instant stood_at_{}, asked_at_{}, linked_at_{};
  // While this voter is not sure: the rank that the leader had after our restart.
  std::optional<Rank> complete_from_{};
  Instant announced_at_{};  // while leading
  Term term_;
  ForcedVoters forced_;
  Peers peers_;
};

// The invariants above, as checks (invariants.cc).
class Voter::Invariants {
 public:
  Invariants(const Voter& voter, const Data& data, const Actions& out);
  void check() const;

 private:
  bool has_majority_of(const Names& voters, std::int64_t offset) const;

  const Voter& voter_;
  const Data& data_;
  const NewActions<Action> actions_;
  const Promise promise_;
  const std::int64_t certain_;
  const Names voters_;  // empty unless it was the leader
};

const char* to_string(Voter::State state);

}  // namespace banyan::quorum_mode

#include "protocols/quorum_mode/voter.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "base/overloaded.h"

namespace banyan::quorum_mode {

using State = Voter::State;

const char* to_string(State state) {
  switch (state) {
    case State::following:
      return "following";
    case State::asking:
      return "asking";
    case State::fetching:
      return "fetching";
    case State::leading:
      return "leading";
  }
  return "unknown";
}

void Voter::set_voters(std::string self, Names voters) {
  self_ = std::move(self);
  electorate_.take_seat(self_);
  if (state_ == State::following) electorate_.assume(std::move(voters));
}

void Voter::set_circumstances(Circumstances now) {
  circumstances_ = std::move(now);
  peers_.set_slowness(circumstances_.slowness);
}

Names Voter::without_self(Names names) const {
  std::erase(names, self_);
  return names;
}

Answer Voter::answer(const Data& data) const {
  const bool follows = number(data.leader) > 0 && leaderless_for() <= peers_.silence_max();
  return {.promised = promise_,
          .rank = data.rank,
          .is_sure = is_sure_,
          .has_leader = state_ == State::leading || state_ == State::fetching || follows,
          .voters = electorate_.setting(),
          .roster = electorate_.roster(),
          .name = electorate_.seat().name,
          .is_ordered = electorate_.is_ordered(),
          .is_candidate = wants_to_lead_ || state_ == State::asking};
}

// If this process was suspended or busy, it could not receive anything. That time therefore does
// not count as silence of the other voters.
void Voter::pass_time(const Data& data, Instant now) {
  // A primary that is not in quorum mode has no epochs and sends no announcements.
  const bool has_plain_primary = data.is_linked && number(data.leader) == 0;
  if (!now_ || state_ == State::leading || has_plain_primary) leader_heard_at_ = now;
  if (now_ && now - *now_ > kAnnounce) {
    leader_heard_at_ = std::min(now, leader_heard_at_ + (now - *now_));
    term_.restart_waits(now);
    adrift_since_.reset();
  }
  if (!now_ && electorate_.roster().has_stamp() && voters().size() == 1)
    listens_until_ = now + kListen;
  now_ = now;
  const bool has_leaders_data = number(data.leader) > 0 && data.rank.epoch >= data.leader;
  if (has_leaders_data || term_.certain() > 0) restore_.on_running();
  if (data.is_foreign && state_ != State::leading) is_sure_ = false;
}

void Voter::on(const Event& event, const Data& data, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, data, out);
  pass_time(data, now);
  const bool had_waited = restore_.waits(now);
  std::visit(overloaded{
                 [&](const DataRestored&) {
                   restore_.begin_own();
                   is_sure_ = false;
                 },
                 [&](const RestoreHeard& e) {
                   if (state_ != State::leading) restore_.hear_restorer(e.voter, self_, now);
                   if (had_waited || !restore_.waits(now)) return;
                   out.emplace_back(
                       LogLine{LogLevel::warning,
                               "The voter " + e.voter +
                                   " is restoring a backup, so this voter waits for it to lead."});
                   yield_turn(now, out);
                 },
                 [&](const auto& e) { handle(e, data, now, out); },
             },
             event);
}

void Voter::tick(const Data& data, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, data, out);
  pass_time(data, now);
  std::erase_if(peers_.all(), [&](const auto& peer) { return !electorate_.knows(peer.first); });
  switch (state_) {
    case State::following:
      return tick_following(data, now, out);
    case State::asking:
      if (now - asked_at_ < kRepeat) return;
      if (seen_ > promise_.epoch) return ask(data, now, out);
      // The vote may be split so that neither candidate gets a majority. Give the rival time, and
      // ask for a later epoch if no leader emerges.
      if (peers_.has_rival_of(promise_)) {
        yield_turn(now, out);
        asked_at_ = now + split_vote_delay();
        return;
      }
      asked_at_ = now;
      out.emplace_back(AskPromise{others(), promise_});
      return decide(data, now, out);
    case State::fetching:
      if (data.is_receiving) linked_at_ = now;
      if (now - linked_at_ > kFetchTimeout) return ask(data, now, out);  // the source is gone
      if (now - asked_at_ < kRepeat) return;
      asked_at_ = now;
      out.emplace_back(AskState{{source_}});
      return;
    case State::leading:
      return tick_leading(data, now, out);
  }
}

void Voter::tick_following(const Data& data, Instant now, Actions& out) {
  if (!is_adrift(now)) {
    adrift_since_.reset();
  } else if (!adrift_since_) {
    adrift_since_ = now;
  } else if (now - *adrift_since_ > kAdrift + 2 * split_vote_delay()) {
    out.emplace_back(LogLine{LogLevel::warning,
                             "The group has no leader, and no voter was ordered to lead, so this "
                             "voter starts an election."});
    wants_to_lead_ = true;
  }
  if (now - asked_at_ < (wants_to_lead_ ? kRepeat : kAnnounce)) return;
  const bool is_alone = voters().size() == 1 || electorate_.wish().size() == 1;
  if (wants_to_lead_ && (is_alone || forced_.takes_over(now)) && may_start(now))
    return ask(data, now, out);
  asked_at_ = now;
  out.emplace_back(AskState{others()});
}

// Whether the group has no leader and no election is in sight. Sentinels replace a primary that is
// gone, but may be unable to act when the voters follow each other.
bool Voter::is_adrift(Instant now) const {
  if (!circumstances_.stands_unasked || wants_to_lead_ || !is_voter() ||
      leaderless_for() <= peers_.silence_max())
    return false;
  for (const auto& [voter, peer] : peers_.all()) {
    const Answer* const its = peers_.recent_answer(voter, now);
    if (its != nullptr && (its->has_leader || its->is_candidate)) return false;
  }
  return peers_.recent_answer(circumstances_.upstream, now) != nullptr ||
         (leaderless_for() > kAbandoned && promise_ != Promise{});
}

// ---- Orders.

void Voter::handle(const LeadOrdered&, const Data& data, Instant now, Actions& out) {
  if (state_ != State::following) return;
  if (restore_.waits(now)) return handle(LeadWanted{}, data, now, out);
  if (!electorate_.knows(self_)) {
    out.emplace_back(LogLine{LogLevel::warning,
                             "This node cannot lead: its address is not in repl-voters, or it has "
                             "not yet recognised its address there."});
    wants_to_lead_ = true;  // it will stand when it has found its own name
    return;
  }
  ask(data, now, out);
}

void Voter::handle(const LeadWanted&, const Data&, Instant, Actions&) { wants_to_lead_ = true; }

void Voter::handle(const FollowOrdered&, const Data&, Instant, Actions& out) {
  forced_.end_takeover();
  restore_.end_own();
  give_up(out);
}

void Voter::handle(const LeadCancelled&, const Data&, Instant, Actions&) { wants_to_lead_ = false; }

void Voter::give_up(Actions& out) {
  wants_to_lead_ = has_stepped_down_ = false;
  if (state_ == State::leading) {
    out.emplace_back(LeaveLeader{});
    out.emplace_back(LogLine{LogLevel::notice,
                             fmt::format("This node is no longer the leader of epoch {}. Writes "
                                         "that a majority has not confirmed get an error.",
                                         number(promise_.epoch))});
  }
  state_ = State::following;
  votes_.clear();
  cannot_vote_.clear();
  term_.close();
}

// Stands back for a while, so that another candidate can finish its election.
void Voter::yield_turn(Instant now, Actions& out) {
  const bool wanted = wants_to_lead_ || state_ != State::following;
  give_up(out);
  wants_to_lead_ = wanted;
  asked_at_ = now + kTurn + 2 * circumstances_.slowness;
}

// ---- Elections.

void Voter::ask(const Data& data, Instant now, Actions& out) {
  give_up(out);
  const Epoch last = std::max({promise_.epoch, seen_, data.rank.epoch, electorate_.roster().epoch});
  if (last >= kLastEpoch) {
    out.emplace_back(LogLine{LogLevel::warning,
                             "This node cannot lead: its group has run out of epoch numbers. Move "
                             "the data to a new group."});
    return;
  }
  state_ = State::asking;
  stood_at_ = asked_at_ = now;
  promise_ = {quorum::next(last), self_};
  seen_ = promise_.epoch;
  out.emplace_back(LogLine{
      LogLevel::notice,
      fmt::format("Requesting the votes of the other voters for epoch {}.", number(seen_))});
  out.emplace_back(LeaveLeader{});
  // Send the requests before Persist, so that all voters write to their disks at the same time. Our
  // own vote is used only by actions that come after Persist.
  out.emplace_back(AskPromise{others(), promise_});
  out.emplace_back(Persist{promise_});
  votes_[self_] = answer(data);
  decide(data, now, out);
}

void Voter::handle(const PromiseAsked& event, const Data& data, Instant now, Actions& out) {
  if (restore_.bars(event.wanted.candidate, now))
    return void(out.emplace_back(Reply{event.token, answer(data), restore_.is_own()}));
  const Roster known = electorate_.roster();
  const bool is_admitted = admits(event.wanted, event.roster, false, out);
  if (is_admitted) seen_ = std::max(seen_, event.wanted.epoch);
  if (is_admitted && event.wanted.epoch > promise_.epoch) {
    yield_turn(now, out);
    promise_ = event.wanted;
    out.emplace_back(LeaveLeader{});
    out.emplace_back(Persist{promise_});
  } else if (electorate_.roster() != known) {
    out.emplace_back(Persist{promise_});
  }
  out.emplace_back(Reply{event.token, answer(data)});
}

void Voter::handle(const StateAsked& event, const Data& data, Instant now, Actions& out) {
  if (now < listens_until_ && state_ == State::following && event.roster &&
      hear_roster(*event.roster, false, out)) {
    is_sure_ = false;
    out.emplace_back(Persist{promise_});
  }
  if (!event.asker) peers_.note_nameless_question(now);
  if (event.asker && event.asker != self_ && electorate_.knows(*event.asker))
    peers_.all()[*event.asker].asked_at = now;
  // A voter finds its own name by a question without a name, so that question gets its answer.
  const bool tells_restore = restore_.is_own() && state_ != State::leading && event.asker &&
                             electorate_.knows(*event.asker);
  out.emplace_back(Reply{event.token, answer(data), tells_restore});
}

void Voter::handle(const Answered& event, const Data& data, Instant now, Actions& out) {
  if (!electorate_.knows(event.voter) || event.voter == self_) return;
  const std::optional<Roster>& roster = event.answer.roster;
  if (roster && electorate_.is_other_group(*roster)) return void(peers_.all().erase(event.voter));
  restore_.hear_vote(event.voter, event.answer.promised.candidate);
  Peer& peer = peers_.note_answer(event.voter, event.answer, now);
  // The voter has started with the files of another voter, which may lack writes that it has
  // confirmed.
  if (!event.answer.name.empty() && event.answer.name != event.voter) peer.answer->is_sure = false;
  if (roster ? hear_roster(*roster, has_name(roster->voters, self_), out)
             : hear_list_of_old_leader(event))
    out.emplace_back(Persist{promise_});
  if (roster && electorate_.is_behind(*roster)) return;  // its group does not name us
  if (event.answer.promised.epoch > seen_) {
    seen_ = event.answer.promised.epoch;
    if (state_ == State::leading) asked_at_ = now;
  }
  if (state_ == State::leading && event.answer.promised.epoch > promise_.epoch &&
      event.answer.has_leader)
    return give_up(out);  // another voter is the leader
  if (state_ == State::asking && event.answer.promised == promise_) {
    votes_[event.voter] = *peer.answer;
    decide(data, now, out);
    // NOLINTNEXTLINE(bugprone-branch-clone): it asks again for two different reasons
  } else if (state_ == State::fetching && event.voter == source_ && event.answer.rank < wanted_) {
    ask(data, now, out);  // the source has restarted with less data
  } else if (state_ == State::leading) {
    term_.find_certain(group(), data.rank.offset,
                       now);  // the voter may have confirmed writes before it promised
  } else if (state_ == State::following && wants_to_lead_ && may_start(now)) {
    ask(data, now, out);
  }
}

void Voter::handle(const CannotVote& event, const Data& data, Instant now, Actions& out) {
  if (state_ == State::asking && cannot_vote_.insert(event.voter).second) decide(data, now, out);
}

// The delay after a split vote. It differs for each candidate, so that they do not ask at the same
// time again.
Duration Voter::split_vote_delay() const {
  return kRepeat * (std::ranges::find(voters(), self_) - voters().begin());
}

// Whether this node leads, and the voter with this answer has our marker and has promised no later
// epoch.
bool Voter::follows_us(const Answer& answer) const {
  return state_ == State::leading && answer.rank.epoch == promise_.epoch &&
         answer.promised.epoch <= promise_.epoch;
}

// Whether this node may start an election without having been ordered to. It must not displace
// another leader.
bool Voter::may_start(Instant now) const {
  if (restore_.waits(now)) return false;
  if (now < listens_until_) return false;
  std::size_t without_leader = 1;
  for (const auto& [voter, peer] : peers_.all()) {
    const Answer* const its = peers_.recent_answer(voter, now);
    if (its == nullptr) continue;
    if (its->has_leader && !follows_us(*its)) return false;  // that leader will announce itself
    // A follower that has lost its link for a moment reports that it has no leader, and its answer
    // may arrive before the leader's.
    const std::string& last = its->promised.candidate;
    if (last != self_ && electorate_.has(last) && peers_.may_answer_soon(last, now)) return false;
    if (electorate_.has(voter) && (!has_stepped_down_ || peers_.is_in_touch(voter, now)))
      ++without_leader;
  }
  const bool can_win = (is_voter() && without_leader >= majority()) || is_wish_shared(group(), now);
  return now >= asked_at_ && (can_win || forced_.takes_over(now));
}

void Voter::decide(const Data& data, Instant now, Actions& out) {
  CHECK(state_ == State::asking);
  DCHECK(std::ranges::all_of(votes_, [&](const auto& v) { return v.second.promised == promise_; }));
  // At the start of a group, a voter that has not answered yet may be restoring a backup.
  if (!restore_.has_run() && data.awaits_answers && now - stood_at_ < kAnnounce) return;
  std::size_t given = 0, sure = 0, missing = 0;
  for (const std::string& voter : voters()) {
    const auto vote = votes_.find(voter);
    if (vote == votes_.end() && !cannot_vote_.contains(voter)) ++missing;
    if (vote != votes_.end()) ++given;
    if (vote != votes_.end() && vote->second.is_sure) ++sure;
  }
  const bool has_all = given >= majority() && missing == 0;
  const bool is_elected = is_voter() && (sure >= majority() || has_all);
  elected_by_ = is_elected ? voters() : forced_.list(group(), votes_, stood_at_, now);
  if (elected_by_.empty()) return;
  if (restore_.is_own()) return lead(now, out);
  if (!is_elected || sure < majority())
    out.emplace_back(LogLine{LogLevel::notice,
                             "No majority of the voters is sure to have all confirmed writes, so "
                             "this node takes the most complete data among these voters (" +
                                 to_text(elected_by_) + "). This is normal when a group is new."});
  const auto best =
      std::ranges::max_element(votes_, {}, [](const auto& vote) { return vote.second.rank; });
  if (data.has_all_of(best->second.rank)) return lead(now, out);
  state_ = State::fetching;
  wanted_ = best->second.rank;
  source_ = best->first;
  linked_at_ = now;
  out.emplace_back(LogLine{LogLevel::notice, "Fetching the latest writes from " + best->first});
  out.emplace_back(Fetch{best->first});
}

void Voter::handle(const DataChanged&, const Data& data, Instant now, Actions& out) {
  if (state_ == State::fetching && data.rank >= wanted_)
    // The source may have followed a later leader in the meantime.
    return data.rank.epoch < promise_.epoch ? lead(now, out) : ask(data, now, out);
  be_sure_if_complete(data);
}

void Voter::lead(Instant now, Actions& out) {
  CHECK(state_ == State::asking || state_ == State::fetching);
  CHECK(!term_.marker_end());  // The marker of an earlier epoch must not make anything certain.
  state_ = State::leading;
  is_sure_ = true;
  complete_from_.reset();
  wants_to_lead_ = false;
  votes_.clear();
  for (auto& [voter, peer] : peers_.all()) peer.confirmed = 0;
  term_ = Term(now);
  // A roster with the stamp of this epoch supersedes every change that an earlier leader left
  // unfinished.
  electorate_.issue_roster(promise_.epoch, elected_by_);
  forced_.end_takeover();
  out.emplace_back(LogLine{LogLevel::notice, fmt::format("This node is the leader of epoch {}.",
                                                         number(promise_.epoch))});
  out.emplace_back(Lead{promise_.epoch});
  announce(now, out);
  out.emplace_back(Persist{promise_});
}

// ---- Following.

void Voter::handle(const LeaderHeard& event, const Data& data, Instant now, Actions& out) {
  const Promise promised = promise_;
  const Roster known = electorate_.roster();
  const bool is_admitted = admits(event.leader, event.roster, true, out);
  if (is_admitted) seen_ = std::max(seen_, event.leader.epoch);
  if (is_admitted && event.leader.epoch >= promise_.epoch &&
      event.leader.epoch >= data.rank.epoch) {
    leader_heard_at_ = now;
    restore_.hear_leader(event.leader.candidate, now);
    if (state_ != State::following || wants_to_lead_) give_up(out);
    if (!is_sure_ && (!complete_from_ || complete_from_->epoch != event.leader.epoch))
      complete_from_ = Rank{event.leader.epoch, event.end};
    if (data.leader != event.leader.epoch) out.emplace_back(Follow{event.leader.candidate});
    be_sure_if_complete(data);
    if (event.leader.epoch > promise_.epoch) promise_ = event.leader;  // we missed the election
  }
  if (promise_ != promised || electorate_.roster() != known) out.emplace_back(Persist{promise_});
  out.emplace_back(Reply{event.token, answer(data)});
}

void Voter::be_sure_if_complete(const Data& data) {
  // This voter follows a primary that is not in quorum mode, and has never voted. No write has been
  // certain yet, so it cannot have lost one.
  if (data.is_linked && number(data.leader) == 0 && promise_ == Promise{}) is_sure_ = true;
  if (is_sure_ || !complete_from_ || data.leader != complete_from_->epoch ||
      data.rank < *complete_from_)
    return;
  is_sure_ = true;
  complete_from_.reset();
}

}  // namespace banyan::quorum_mode

#include "protocols/quorum_mode/voter.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"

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

void Voter::set_voters(std::string self, std::vector<std::string> voters) {
  self_ = std::move(self);
  voters_ = std::move(voters);
  std::erase_if(peers_, [&](const auto& peer) {
    return std::ranges::find(voters_, peer.first) == voters_.end();
  });
}

std::vector<std::string> Voter::others() const {
  std::vector<std::string> all = voters_;
  std::erase(all, self_);
  return all;
}

// While a change is under way, some voters have the old list and some the new one. A second change
// must not begin before that has ended.
std::string Voter::objection_to(const std::vector<std::string>& wanted, Instant now) const {
  const auto has = [](const std::vector<std::string>& list, const std::string& voter) {
    return std::ranges::find(list, voter) != list.end();
  };
  const auto are_equal = [&](const std::vector<std::string>& a, const std::vector<std::string>& b) {
    return a.size() == b.size() &&
           std::ranges::all_of(a, [&](const std::string& voter) { return has(b, voter); });
  };
  const auto missing_in = [&](const std::vector<std::string>& a,
                              const std::vector<std::string>& b) {
    return std::ranges::count_if(b, [&](const std::string& voter) { return !has(a, voter); });
  };
  if (wanted.empty()) return "repl-ack-mode quorum needs voters";
  if (missing_in(wanted, voters_) + missing_in(voters_, wanted) > 1)
    return "add or remove one voter at a time, on all voters before the next one";
  for (const std::string& voter : others()) {
    if (!has(wanted, voter)) continue;
    const auto peer = peers_.find(voter);
    if (peer == peers_.end() || !peer->second.answer || now - peer->second.answered_at > kSilence)
      return fmt::format("{} does not answer: it may not know the last change", voter);
    const std::vector<std::string>& theirs = peer->second.answer->voters;
    if (!are_equal(theirs, voters_) && !are_equal(theirs, wanted))
      return fmt::format("{} has another list: {}", voter, fmt::join(theirs, " "));
  }
  return "";
}

Answer Voter::answer(const Data& data) const {
  return {.promised = promise_,
          .rank = data.rank,
          .is_sure = is_sure_,
          .has_leader =
              state_ == State::leading || state_ == State::fetching || number(data.leader) > 0,
          .voters = voters_};
}

void Voter::on(const Event& event, const Data& data, Instant now, Actions& out) {
#ifndef NDEBUG
  const Promise promised = promise_;
  const std::int64_t was_certain = certain_;
  const auto earlier_actions = std::ssize(out);
#endif
  std::visit([&](const auto& e) { handle(e, data, now, out); }, event);
  // An epoch is promised to one candidate, and every new promise goes to the disk.
  DCHECK(promise_ == promised || promise_.epoch > promised.epoch);
  DCHECK(promise_ == promised ||
         std::any_of(out.begin() + earlier_actions, out.end(),
                     [](const Action& action) { return std::holds_alternative<Persist>(action); }));
  // Only the beginning of a leadership, which has no marker yet, takes the certain offset back.
  DCHECK(certain_ >= was_certain || !marker_end_);
  DCHECK(state_ == State::leading || !marker_end_);
  DCHECK(state_ != State::leading || marker_end_ || certain_ == 0);
  DCHECK(state_ != State::leading || is_sure_);
  DCHECK(state_ == State::asking || state_ == State::fetching || votes_.empty());
}

void Voter::tick(const Data& data, Instant now, Actions& out) {
  switch (state_) {
    case State::following:
      if (now - asked_at_ < (wants_to_lead_ ? kRepeat : kAnnounce)) return;
      if (wants_to_lead_ && voters_.size() == 1 && may_start(now)) return ask(data, now, out);
      asked_at_ = now;
      out.emplace_back(AskState{others()});
      return;
    case State::asking:
      if (now - asked_at_ < kRepeat) return;
      if (seen_ > promise_.epoch) return ask(data, now, out);
      if (is_split()) {  // if no other one leads then, ask for a later epoch
        yield_turn(now, out);
        asked_at_ = now + split_patience();
        return;
      }
      asked_at_ = now;
      out.emplace_back(AskPromise{others(), promise_});
      return;
    case State::fetching:
      if (data.is_receiving) linked_at_ = now;
      if (now - linked_at_ > kFetchPatience) return ask(data, now, out);  // the other one is gone
      if (now - asked_at_ < kRepeat) return;
      asked_at_ = now;
      out.emplace_back(AskState{{source_}});
      return;
    case State::leading:
      find_certain(data, now);
      // A voter that has promised a later epoch cannot follow us. If no other one leads, ask again.
      if (seen_ > promise_.epoch && now - asked_at_ > kTurn && may_start(now))
        return ask(data, now, out);
      if (now - announced_at_ < kAnnounce) return;
      announced_at_ = now;
      out.emplace_back(Announce{others(), promise_});
      return;
  }
}

// ---- Orders.

void Voter::handle(const LeadOrdered&, const Data& data, Instant now, Actions& out) {
  if (state_ != State::following) return;
  if (self_.empty()) {
    out.emplace_back(LogLine{LogLevel::warning,
                             "This node cannot lead: its address is not in repl-voters, or was not "
                             "found there yet."});
    wants_to_lead_ = true;  // as soon as it is found
    return;
  }
  ask(data, now, out);
}

void Voter::handle(const LeadWanted&, const Data&, Instant, Actions&) { wants_to_lead_ = true; }

void Voter::handle(const FollowOrdered&, const Data&, Instant, Actions& out) { give_up(out); }

void Voter::give_up(Actions& out) {
  wants_to_lead_ = false;
  if (state_ == State::leading) {
    out.emplace_back(LeaveLeader{});
    out.emplace_back(LogLine{LogLevel::notice,
                             fmt::format("This node no longer leads epoch {}. Writes that are not "
                                         "certain get an error.",
                                         number(promise_.epoch))});
  }
  state_ = State::following;
  votes_.clear();
  cannot_vote_.clear();
  marker_end_.reset();
}

// Another candidate has its turn.
void Voter::yield_turn(Instant now, Actions& out) {
  const bool wanted = wants_to_lead_ || state_ != State::following;
  give_up(out);
  wants_to_lead_ = wanted;
  asked_at_ = now + kTurn;
}

// ---- Elections.

void Voter::ask(const Data& data, Instant now, Actions& out) {
  give_up(out);
  state_ = State::asking;
  asked_at_ = now;
  promise_ = {quorum::next(std::max(promise_.epoch, seen_)), self_};
  seen_ = promise_.epoch;
  out.emplace_back(LogLine{LogLevel::notice,
                           fmt::format("Asking the other voters for epoch {}.", number(seen_))});
  out.emplace_back(LeaveLeader{});
  out.emplace_back(Persist{promise_});
  out.emplace_back(AskPromise{others(), promise_});
  votes_[self_] = answer(data);
  decide(data, now, out);
}

void Voter::handle(const PromiseAsked& event, const Data& data, Instant now, Actions& out) {
  seen_ = std::max(seen_, event.wanted.epoch);
  if (event.wanted.epoch > promise_.epoch) {
    yield_turn(now, out);
    promise_ = event.wanted;
    out.emplace_back(LeaveLeader{});
    out.emplace_back(Persist{promise_});
  }
  out.emplace_back(Reply{event.token, answer(data)});
}

void Voter::handle(const StateAsked& event, const Data& data, Instant, Actions& out) {
  out.emplace_back(Reply{event.token, answer(data)});
}

void Voter::handle(const Answered& event, const Data& data, Instant now, Actions& out) {
  if (std::ranges::find(voters_, event.voter) == voters_.end() || event.voter == self_) return;
  Peer& peer = peers_[event.voter];
  peer.answer = event.answer;
  peer.answered_at = now;
  if (event.answer.promised.epoch > seen_) {
    seen_ = event.answer.promised.epoch;
    if (state_ == State::leading) asked_at_ = now;
  }
  if (state_ == State::leading && event.answer.promised.epoch > promise_.epoch &&
      event.answer.has_leader)
    return give_up(out);  // another one leads
  if (state_ == State::asking && event.answer.promised == promise_) {
    votes_[event.voter] = event.answer;
    decide(data, now, out);
    // NOLINTNEXTLINE(bugprone-branch-clone): it asks again for two different reasons
  } else if (state_ == State::fetching && event.voter == source_ && event.answer.rank < wanted_) {
    ask(data, now, out);  // it has restarted with less
  } else if (state_ == State::leading) {
    find_certain(data, now);  // it may have confirmed before it promised
  } else if (state_ == State::following && wants_to_lead_ && may_start(now)) {
    ask(data, now, out);
  }
}

void Voter::handle(const CannotVote& event, const Data& data, Instant now, Actions& out) {
  if (state_ == State::asking && cannot_vote_.insert(event.voter).second) decide(data, now, out);
}

// Another candidate has asked for the same epoch: perhaps neither gets a majority.
bool Voter::is_split() const {
  return std::ranges::any_of(peers_, [&](const auto& peer) {
    return peer.second.answer && peer.second.answer->promised.epoch == promise_.epoch &&
           peer.second.answer->promised != promise_;
  });
}

// Each candidate has another one, so that they do not ask at the same time again.
Duration Voter::split_patience() const {
  return kRepeat * (std::ranges::find(voters_, self_) - voters_.begin());
}

// Of a leader: it has our marker, and has promised no later epoch.
bool Voter::follows_us(const Answer& answer) const {
  return state_ == State::leading && answer.rank.epoch == promise_.epoch &&
         answer.promised.epoch <= promise_.epoch;
}

// If no order says that this node leads, it does not take the place of another one.
bool Voter::may_start(Instant now) const {
  std::size_t without_leader = 1;
  for (const auto& [voter, peer] : peers_) {
    if (!peer.answer || now - peer.answered_at > kSilence) continue;
    if (peer.answer->has_leader && !follows_us(*peer.answer))
      return false;  // which will announce itself
    ++without_leader;
  }
  return !self_.empty() && now >= asked_at_ && without_leader >= majority();
}

void Voter::decide(const Data& data, Instant now, Actions& out) {
  CHECK(state_ == State::asking);
  DCHECK(std::ranges::all_of(votes_, [&](const auto& v) { return v.second.promised == promise_; }));
  const auto sure = std::ranges::count_if(votes_, [](const auto& v) { return v.second.is_sure; });
  const bool has_all =
      votes_.size() >= majority() && std::ranges::all_of(voters_, [&](const std::string& voter) {
        return votes_.contains(voter) || cannot_vote_.contains(voter);
      });
  if (static_cast<std::size_t>(sure) < majority() && !has_all) return;
  if (static_cast<std::size_t>(sure) < majority())
    out.emplace_back(LogLine{LogLevel::notice,
                             "No majority of the voters is sure to have everything that was "
                             "certain: taking the most complete data of all voters."});
  const auto best =
      std::ranges::max_element(votes_, {}, [](const auto& vote) { return vote.second.rank; });
  if (best->second.rank <= data.rank) return lead(now, out);
  state_ = State::fetching;
  wanted_ = best->second.rank;
  source_ = best->first;
  linked_at_ = now;
  out.emplace_back(LogLine{LogLevel::notice, "Fetching the latest writes from " + best->first});
  out.emplace_back(Fetch{best->first});
}

void Voter::handle(const DataChanged&, const Data& data, Instant now, Actions& out) {
  if (state_ == State::fetching && data.rank >= wanted_)
    // The other voter may have followed a later leader meanwhile.
    return data.rank.epoch < promise_.epoch ? lead(now, out) : ask(data, now, out);
  be_sure_if_complete(data);
}

void Voter::lead(Instant now, Actions& out) {
  CHECK(state_ == State::asking || state_ == State::fetching);
  CHECK(!marker_end_);  // The marker of an earlier epoch must not make anything certain.
  state_ = State::leading;
  is_sure_ = true;
  complete_from_.reset();
  wants_to_lead_ = false;
  votes_.clear();
  for (auto& [voter, peer] : peers_) peer.confirmed = 0;
  certain_ = 0;
  led_at_ = certain_at_ = announced_at_ = now;
  out.emplace_back(
      LogLine{LogLevel::notice, fmt::format("This node leads epoch {}.", number(promise_.epoch))});
  out.emplace_back(Lead{promise_.epoch});
  out.emplace_back(Announce{others(), promise_});
}

// ---- Following.

void Voter::handle(const LeaderHeard& event, const Data& data, Instant, Actions& out) {
  seen_ = std::max(seen_, event.leader.epoch);
  if (event.leader.epoch >= promise_.epoch && event.leader.epoch >= data.rank.epoch &&
      event.leader.candidate != self_) {
    if (state_ != State::following || wants_to_lead_) give_up(out);
    if (!is_sure_ && (!complete_from_ || complete_from_->epoch != event.leader.epoch))
      complete_from_ = Rank{event.leader.epoch, event.end};
    if (data.leader != event.leader.epoch) out.emplace_back(Follow{event.leader.candidate});
    be_sure_if_complete(data);
    if (event.leader.epoch > promise_.epoch) {  // it was elected without this voter
      promise_ = event.leader;
      out.emplace_back(Persist{promise_});
    }
  }
  out.emplace_back(Reply{event.token, answer(data)});
}

void Voter::be_sure_if_complete(const Data& data) {
  // Of a primary without epochs, nothing was ever certain.
  if (data.is_linked && number(data.leader) == 0 && promise_ == Promise{}) is_sure_ = true;
  if (is_sure_ || !complete_from_ || data.leader != complete_from_->epoch ||
      data.rank < *complete_from_)
    return;
  is_sure_ = true;
  complete_from_.reset();
}

// ---- Leading.

void Voter::handle(const MarkerWritten& event, const Data& data, Instant now, Actions&) {
  if (state_ != State::leading) return;
  marker_end_ = event.end;
  find_certain(data, now);
}

void Voter::handle(const Confirmed& event, const Data& data, Instant now, Actions&) {
  if (state_ != State::leading || event.voter == self_ ||
      std::ranges::find(voters_, event.voter) == voters_.end())
    return;
  Peer& peer = peers_[event.voter];
  peer.confirmed = std::max(peer.confirmed, event.offset);
  peer.confirmed_at = now;
  if (!has_promised(peer)) announced_at_ = std::min(announced_at_, now - kAnnounce + kRepeat);
  find_certain(data, now);
}

bool Voter::has_promised(const Peer& peer) const {
  return peer.answer && peer.answer->promised.epoch >= promise_.epoch;
}

void Voter::find_certain(const Data& data, Instant now) {
  DCHECK(state_ == State::leading);
  DCHECK(std::ranges::all_of(peers_, [&](const auto& peer) {
    return std::ranges::find(voters_, peer.first) != voters_.end();
  }));
  if (!marker_end_) return;
  std::vector<std::int64_t> confirmed{data.rank.offset};
  for (const auto& [voter, peer] : peers_)
    confirmed.push_back(has_promised(peer) ? peer.confirmed : 0);
  if (confirmed.size() < majority()) return;
  std::ranges::sort(confirmed, std::greater());
  const std::int64_t common = confirmed[majority() - 1];
  if (common >= *marker_end_ && common > certain_) {
    certain_ = common;
    certain_at_ = now;
  }
  if (certain_ >= data.rank.offset) certain_at_ = now;
}

bool Voter::has_majority(const Data& data, Duration patience, Instant now) const {
  if (state_ != State::leading) return false;
  if (now - led_at_ <= patience) return true;
  if (certain_ < data.rank.offset && now - certain_at_ > patience) return false;
  const auto present = std::ranges::count_if(
      peers_, [&](const auto& each) { return now - each.second.confirmed_at <= kSilence; });
  return static_cast<std::size_t>(present) + 1 >= majority();
}

}  // namespace banyan::quorum_mode

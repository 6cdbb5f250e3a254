// How a Voter learns rosters, and how it changes them while it leads.
#include <fmt/format.h>

#include <algorithm>

#include "protocols/quorum_mode/voter.h"

namespace banyan::quorum_mode {

namespace {

constexpr char kManyGone[] =
    ". If several voters are permanently lost and the rest are not a majority, write the new list "
    "into the configuration files of all remaining voters and restart them";

}  // namespace

// ---- Learning.

void Voter::handle(const FoundSelf& event, const Data&, Instant, Actions& out) {
  if (state_ != State::following) return;
  self_ = event.name;
  const std::string before = electorate_.seat().name;
  if (before == self_) return;
  electorate_.take_seat(self_);
  if (!before.empty()) {
    is_sure_ = false;
    out.emplace_back(
        LogLine{LogLevel::warning,
                fmt::format("The data files belong to the voter {}, but this node is {}. It counts "
                            "as complete when it has caught up with a leader.",
                            before, self_)});
  }
  out.emplace_back(Persist{promise_});
}

// Returns whether a candidate or leader belongs to our group. We may learn that only from the
// roster in its request.
bool Voter::admits(const Promise& claim, const std::optional<Roster>& roster, bool is_leader,
                   Actions& out) {
  // A single faulty message must not use up all epoch numbers.
  constexpr std::uint64_t kLeapMax = std::uint64_t{1} << 32;
  const Epoch highest = std::max(claim.epoch, roster ? roster->epoch : Epoch{});
  if (number(highest) > number(std::max(seen_, promise_.epoch)) + kLeapMax) return false;
  if (claim.candidate == self_ || (roster && electorate_.is_other_group(*roster))) return false;
  // A leader announces itself only to its voters.
  if (roster && (roster->group == electorate_.roster().group || electorate_.knows(claim.candidate)))
    hear_roster(*roster, is_leader || has_name(roster->voters, self_), out);
  if (!electorate_.knows(claim.candidate)) return false;
  peers_.all()[claim.candidate].asked_at = now_;
  return true;
}

bool Voter::hear_roster(const Roster& theirs, bool names_us, Actions& out) {
  if (theirs == electorate_.roster()) return false;
  const Roster before = electorate_.roster();
  if (!electorate_.hear(theirs, names_us)) return false;
  const Roster& roster = electorate_.roster();
  seen_ = std::max(seen_, roster.epoch);
  const bool is_same = before.group == roster.group && are_same(before.voters, roster.voters);
  if (!are_same(before.voters, roster.voters))
    out.emplace_back(LogLine{LogLevel::notice, "The voters are " + to_text(voters())});
  const bool is_overtaken = roster.is_newer_than(before) && roster.epoch >= promise_.epoch;
  if (state_ != State::following && (!is_same || is_overtaken)) {  // our votes are for an old list
    give_up(out);
    wants_to_lead_ = true;
  }
  return true;
}

// A leader that we can ask only in the short form reports only its list of voters.
bool Voter::hear_list_of_old_leader(const Answered& event) {
  const Answer& its = event.answer;
  if (state_ != State::following || event.voter != promise_.candidate || its.promised != promise_ ||
      !its.has_leader || its.voters.empty() || are_same(its.voters, voters()) ||
      electorate_.roster().epoch > promise_.epoch)
    return false;
  electorate_.assume(its.voters);
  if (electorate_.roster().has_stamp()) electorate_.issue_roster(promise_.epoch, its.voters);
  return true;
}

bool Voter::is_left_out() const {
  return !electorate_.roster().has_stamp() &&
         std::ranges::any_of(peers_.all(), [](const auto& peer) {
           const std::optional<Answer>& its = peer.second.answer;
           return its && its->roster && its->roster->is_bound;
         });
}

// ---- Wishes.

void Voter::handle(const TakeoverOrdered&, const Data& data, Instant now, Actions& out) {
  if (state_ == State::leading) return;
  forced_.take_over_until(now + kTakeoverLasts + circumstances_.slowness);
  if (state_ == State::following) ask(data, now, out);
}

std::string Voter::objection_to(const Names& wanted, const Data& data, Instant now) const {
  if (wanted.empty()) return "repl-ack-mode quorum needs voters";
  if (are_same(wanted, voters())) return "";
  if (count_changes(wanted, voters()) > 1)
    return "add or remove one voter at a time; the voters are " + to_text(voters()) + kManyGone;
  const bool leads = state_ == State::leading;
  if (answer(data).has_leader && electorate_.has(promise_.candidate) &&
      !has_name(wanted, promise_.candidate))
    return fmt::format("{} is the leader; hand its role to another voter before you remove it",
                       promise_.candidate);
  if (!leads) return "";
  // Undoing the last change is safe before it has settled, because no third list is involved.
  if (!term_.is_settled(group(), data.is_stored, wanted) && !term_.is_undone_by(wanted))
    return "a majority of the voters has a different list or lacks data; wait until the last "
           "change or election has reached them";
  const auto present = std::ranges::count_if(wanted, [&](const std::string& voter) {
    return voter == self_ || !electorate_.has(voter) || peers_.recent_answer(voter, now) != nullptr;
  });
  if (static_cast<std::size_t>(present) <= wanted.size() / 2)
    return "no majority of these voters is reachable; remove the unreachable voters first";
  return "";
}

void Voter::handle(const VotersOrdered& event, const Data&, Instant now, Actions& out) {
  electorate_.set_wish(event.voters, true);
  if (electorate_.wish().empty()) return;
  if (state_ == State::leading) return change_roster(event.voters, now, out);
  out.emplace_back(LogLine{LogLevel::notice,
                           "Asking the leader to change the voters to " + to_text(event.voters)});
}

// ---- Leading.

void Voter::keep_roster(const Data& data, Instant now, Actions& out) {
  term_.watch_roster(group(), data.rank.offset, data.is_stored);
  if (!electorate_.roster().is_bound && !electorate_.roster().group.empty() &&
      term_.is_settled(group(), data.is_stored, {})) {
    electorate_.bind();
    announce(now, out);
    out.emplace_back(Persist{promise_});
    return;
  }
  std::vector<Names> wishes;
  if (electorate_.is_ordered() || is_wish_shared(group(), now))
    wishes.push_back(electorate_.wish());
  for (const std::string& voter : voters()) {
    const Answer* const its = peers_.recent_answer(voter, now);
    if (its != nullptr && its->is_ordered && its->roster == electorate_.roster())
      wishes.push_back(its->voters);
  }
  for (Names& wish : wishes)
    if (!are_same(wish, voters()) && objection_to(wish, data, now).empty())
      return change_roster(std::move(wish), now, out);
}

void Voter::change_roster(Names wanted, Instant now, Actions& out) {
  term_.on_roster_change(voters(), wanted, now);
  // The confirmations of a new voter have not counted so far, so its silence begins now. Writes
  // wait for it, and are not refused.
  for (const std::string& voter : wanted)
    if (!electorate_.has(voter)) peers_.all()[voter].confirmed_at = now;
  electorate_.issue_roster(promise_.epoch, std::move(wanted));
  out.emplace_back(LogLine{LogLevel::notice, "The voters are " + to_text(voters())});
  announce(now, out);
  out.emplace_back(Persist{promise_});
}

}  // namespace banyan::quorum_mode

// How a Voter leads: which writes are certain, and when it steps down.
#include <algorithm>

#include "protocols/quorum_mode/voter.h"

namespace banyan::quorum_mode {

void Voter::tick_leading(const Data& data, Instant now, Actions& out) {
  term_.find_certain(group(), data.rank.offset, now);
  if (term_.has_lost_majority(group(), circumstances_.ack_timeout, now)) {
    out.emplace_back(LogLine{LogLevel::warning,
                             "This leader cannot reach a majority of the voters, and steps down. "
                             "It will start an election if they return without another leader."});
    give_up(out);
    wants_to_lead_ = has_stepped_down_ = true;
    return;
  }
  // This rule applies only if voters stand for election by themselves. Otherwise no other voter
  // would replace this leader.
  const bool is_followed =
      !circumstances_.stands_unasked || circumstances_.linked + 1 >= majority();
  if (term_.unfollowed_for(is_followed, now) > std::max(circumstances_.ack_timeout, kUnfollowed)) {
    out.emplace_back(LogLine{
        LogLevel::warning,
        "Most voters answer this leader, but do not replicate from it. It steps down, so that "
        "another voter can lead. Their logs give the cause, such as a wrong masterauth."});
    give_up(out);
    has_stepped_down_ = true;
    return;
  }
  // A voter that has promised a later epoch cannot follow us. If no other voter leads, start a new
  // election.
  if (seen_ > promise_.epoch && now - asked_at_ > kTurn + 2 * circumstances_.slowness &&
      may_start(now))
    return ask(data, now, out);
  keep_roster(data, now, out);
  if (now - announced_at_ >= kAnnounce) announce(now, out);
}

void Voter::announce(Instant now, Actions& out) {
  announced_at_ = now;
  out.emplace_back(Announce{without_self(voters()), promise_});
  if (!electorate_.wish().empty()) out.emplace_back(AskState{without_self(electorate_.wish())});
}

void Voter::handle(const MarkerWritten& event, const Data& data, Instant now, Actions&) {
  if (state_ != State::leading) return;
  term_.on_marker(event.end);
  term_.find_certain(group(), data.rank.offset, now);
}

void Voter::handle(const Confirmed& event, const Data& data, Instant now, Actions&) {
  if (state_ != State::leading || event.voter == self_ || !electorate_.has(event.voter)) return;
  Peer& peer = peers_.all()[event.voter];
  peer.confirmed = std::max(peer.confirmed, event.offset);
  peer.confirmed_at = now;
  if (!group().has_promised(peer))
    announced_at_ = std::min(announced_at_, now - kAnnounce + kRepeat);
  term_.find_certain(group(), data.rank.offset, now);
}

bool Voter::has_majority(const Data& data, Duration ack_timeout, Instant now) const {
  if (state_ != State::leading) return false;
  return term_.is_confirmed_in_time(group(), data.rank.offset, ack_timeout, now);
}

}  // namespace banyan::quorum_mode

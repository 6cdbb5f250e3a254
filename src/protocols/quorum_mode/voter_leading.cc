// How a Voter leads: which writes are certain, and when it steps down.
#include <algorithm>

#include "base/check.h"
#include "protocols/quorum_mode/voter.h"

namespace banyan::quorum_mode {

void Voter::tick_leading(const Data& data, Instant now, Actions& out) {
  find_certain(data, now);
  if (has_lost_majority(now)) {
    out.emplace_back(LogLine{LogLevel::warning,
                             "This leader cannot reach a majority of the voters, and steps down. "
                             "It will start an election if they return without another leader."});
    give_up(out);
    wants_to_lead_ = has_stepped_down_ = true;
    return;
  }
  // This rule applies only if voters stand for election by themselves. Otherwise no other voter
  // would replace this leader.
  if (!circumstances_.stands_unasked || circumstances_.linked + 1 >= majority())
    replicated_at_ = now;
  if (now - replicated_at_ > std::max(circumstances_.ack_timeout, kUnfollowed)) {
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

// A voter that is in touch but confirms nothing still counts. It may be receiving a snapshot, which
// a change of leader would only interrupt.
bool Voter::has_lost_majority(Instant now) {
  const auto present = std::ranges::count_if(voters(), [&](const std::string& voter) {
    const auto peer = peers_.all().find(voter);
    return voter == self_ || peers_.is_in_touch(voter, now) ||
           (peer != peers_.all().end() && peer->second.confirmed > 0 &&
            now - peer->second.confirmed_at <= Peers::kSilence);
  });
  if (static_cast<std::size_t>(present) >= majority()) followed_at_ = now;
  return now - followed_at_ > std::max(circumstances_.ack_timeout, peers_.silence_max());
}

void Voter::announce(Instant now, Actions& out) {
  announced_at_ = now;
  out.emplace_back(Announce{without_self(voters()), promise_});
  if (!electorate_.wish().empty()) out.emplace_back(AskState{without_self(electorate_.wish())});
}

void Voter::handle(const MarkerWritten& event, const Data& data, Instant now, Actions&) {
  if (state_ != State::leading) return;
  marker_end_ = event.end;
  find_certain(data, now);
}

void Voter::handle(const Confirmed& event, const Data& data, Instant now, Actions&) {
  if (state_ != State::leading || event.voter == self_ || !electorate_.has(event.voter)) return;
  Peer& peer = peers_.all()[event.voter];
  peer.confirmed = std::max(peer.confirmed, event.offset);
  peer.confirmed_at = now;
  if (!has_promised(peer)) announced_at_ = std::min(announced_at_, now - kAnnounce + kRepeat);
  find_certain(data, now);
}

bool Voter::has_promised(const Peer& peer) const {
  return peer.answer && peer.answer->promised.epoch >= promise_.epoch;
}

void Voter::find_certain(const Data& data, Instant now) {
  DCHECK(state_ == State::leading && is_voter());
  if (!marker_end_) return;
  std::vector<std::int64_t> confirmed{data.rank.offset};
  for (const auto& [voter, peer] : peers_.all())
    if (electorate_.has(voter)) confirmed.push_back(has_promised(peer) ? peer.confirmed : 0);
  if (confirmed.size() < majority()) return;
  std::ranges::sort(confirmed, std::greater());
  const std::int64_t common = confirmed[majority() - 1];
  if (common >= *marker_end_ && common > certain_) {
    certain_ = common;
    certain_at_ = now;
  }
  if (certain_ >= data.rank.offset) certain_at_ = now;
}

bool Voter::has_majority(const Data& data, Duration ack_timeout, Instant now) const {
  if (state_ != State::leading) return false;
  if (now - led_at_ <= ack_timeout) return true;
  if (certain_ < data.rank.offset && now - certain_at_ > ack_timeout) return false;
  const auto present = std::ranges::count_if(peers_.all(), [&](const auto& each) {
    return electorate_.has(each.first) && now - each.second.confirmed_at <= Peers::kSilence;
  });
  return static_cast<std::size_t>(present) + 1 >= majority();
}

}  // namespace banyan::quorum_mode

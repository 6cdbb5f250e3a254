#include "protocols/quorum_mode/term.h"

#include <algorithm>

namespace banyan::quorum_mode {

void Term::find_certain(const GroupView& group, std::int64_t end, Instant now) {
  if (!marker_end_) return;
  std::vector<std::int64_t> confirmed{end};
  for (const auto& [voter, peer] : group.peers.all())
    if (group.electorate.has(voter))
      confirmed.push_back(group.has_promised(peer) ? peer.confirmed : 0);
  if (confirmed.size() < group.electorate.majority()) return;
  std::ranges::sort(confirmed, std::greater());
  const std::int64_t common = confirmed[group.electorate.majority() - 1];
  if (common >= *marker_end_ && common > certain_) {
    certain_ = common;
    certain_at_ = now;
  }
  if (certain_ >= end) certain_at_ = now;
}

bool Term::is_confirmed_in_time(const GroupView& group, std::int64_t end, Duration timeout,
                                Instant now) const {
  if (now - began_at_ <= timeout) return true;
  if (certain_ < end && now - certain_at_ > timeout) return false;
  const auto present = std::ranges::count_if(group.peers.all(), [&](const auto& each) {
    return group.electorate.has(each.first) && now - each.second.confirmed_at <= Peers::kSilence;
  });
  return static_cast<std::size_t>(present) + 1 >= group.electorate.majority();
}

// A voter that is in touch but confirms nothing still counts. It may be receiving a snapshot, which
// a change of leader would only interrupt.
bool Term::has_lost_majority(const GroupView& group, Duration timeout, Instant now) {
  const auto present =
      std::ranges::count_if(group.electorate.voters(), [&](const std::string& voter) {
        const auto peer = group.peers.all().find(voter);
        return voter == group.self || group.peers.is_in_touch(voter, now) ||
               (peer != group.peers.all().end() && peer->second.confirmed > 0 &&
                now - peer->second.confirmed_at <= Peers::kSilence);
      });
  if (static_cast<std::size_t>(present) >= group.electorate.majority()) followed_at_ = now;
  return now - followed_at_ > std::max(timeout, group.peers.silence_max());
}

Duration Term::unfollowed_for(bool is_followed, Instant now) {
  if (is_followed) replicated_at_ = now;
  return now - replicated_at_;
}

// Voters that we can ask only in the short form get no roster. They report the list that the
// operator has set on them, which may already be `next`. They count only when a change to `next` is
// being checked.
bool Term::is_settled(const GroupView& group, bool is_stored, const Names& next) const {
  if (certain_ == 0 || !roster_from_ || !is_stored) return false;
  if (was_settled_) return true;  // even if a voter has left the group since then
  const Roster& ours = group.electorate.roster();
  const auto holders =
      std::ranges::count_if(group.electorate.voters(), [&](const std::string& voter) {
        if (voter == group.self) return true;
        const auto peer = group.peers.all().find(voter);
        if (peer == group.peers.all().end() || !peer->second.answer) return false;
        const Answer& its = *peer->second.answer;
        if (its.promised.epoch != group.epoch) return false;
        if (peer->second.confirmed < *roster_from_) return false;
        if (!its.roster)
          return !next.empty() && (are_same(its.voters, ours.voters) || are_same(its.voters, next));
        return its.roster->group == ours.group && !ours.is_newer_than(*its.roster);
      });
  return static_cast<std::size_t>(holders) >= group.electorate.majority();
}

void Term::watch_roster(const GroupView& group, std::int64_t end, bool is_stored) {
  // The offset is not recorded at the change itself, because the driver releases replies under the
  // earlier roster until it has seen the change.
  if (!roster_from_ && marker_end_) roster_from_ = end;
  was_settled_ = was_settled_ || is_settled(group, is_stored, {});
}

void Term::on_roster_change(const Names& before, const Names& wanted, Instant now) {
  // If this change undoes the previous one, forget the list in between, so that it cannot be
  // restored without the check.
  earlier_voters_ = is_undone_by(wanted) ? Names() : before;
  roster_from_.reset();
  was_settled_ = false;
  restart_waits(now);
}

}  // namespace banyan::quorum_mode

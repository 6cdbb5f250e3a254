#include "protocols/sentinel/election.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "protocols/quorum/rounds.h"
#include "protocols/sentinel/lease.h"

namespace banyan::sentinel {
namespace {

Duration round_length(const Group& group, Step& step) {
  const auto before = std::ranges::count_if(
      group.sentinels, [&](const Peer& peer) { return peer.run_id < step.self.run_id; });
  return quorum::round_length(group.failover.round, static_cast<std::size_t>(before),
                              step.self.rng);
}

void note_vote(Group& group, Step& step) {
  const quorum::Vote& vote = group.ballot.last();
  group.vote_promise = {step.self.promises.make(), group.lease.length > 0s};
  step.announce_text(Level::warning, "+vote-for-leader", group,
                     fmt::format("{} {}", vote.leader, number(vote.epoch)));
}

}  // namespace

Duration turn(const Group& group, const Step& step) {
  return quorum::kStagger * std::ranges::count_if(group.sentinels, [&](const Peer& peer) {
           return peer.commands.is_up() && peer.run_id < step.self.run_id;
         });
}

Duration time_to_lead(const Group& group, const Step& step) {
  const Duration longest = 2 * group.settings.failover_timeout;
  return group.primary.is_down() ? longest : std::min(longest, step.self.periods.election_timeout);
}

void start_round(Group& group, Step& step) {
  DCHECK(group.failover.state == Failover::State::wait_start);
  Failover& failover = group.failover;
  step.see_epoch(quorum::next(step.self.current_epoch), group);
  failover.epoch = step.self.current_epoch;
  failover.next_round = step.now + round_length(group, step);
  ++failover.round;
  failover.voted_at = step.self.clock;
  failover.has_turned = must_have_turned(group) && turn_against_primary(group, step);
  CHECK(group.ballot.cast({failover.epoch, step.self.run_id}));
  note_vote(group, step);
}

bool asks_for_votes(const Group& group, const Step& step) {
  return group.failover.state == Failover::State::wait_start &&
         step.self.may_tell(group.ballot.last(), group.vote_promise, step.now);
}

bool is_elected(const Group& group, const Step& step) {
  if (!asks_for_votes(group, step)) return false;
  const bool is_any_good = !must_have_turned(group);
  std::vector<quorum::Vote> votes;
  const auto count = [&](const quorum::Vote& vote, bool has_turned) {
    votes.push_back(is_any_good || has_turned ? vote : quorum::Vote{});
  };
  count(group.ballot.last(), group.failover.has_turned);
  for (const Peer& peer : group.sentinels) count(peer.vote, peer.has_turned);
  const std::size_t needed = std::max(quorum::majority(group.electorate()), group.settings.quorum);
  return quorum::winner(votes, group.failover.epoch, needed) == step.self.run_id;
}

void consider_vote(Group& group, Epoch epoch, const std::string& candidate, Step& step) {
  const Failover::State state = group.failover.state;
  const bool is_leading = state != Failover::State::none && state != Failover::State::wait_start;
  if (step.self.is_tilted || is_leading) return;
  step.see_epoch(epoch, group);
  if (epoch < step.self.current_epoch || epoch <= step.self.covered_at_start ||
      !group.ballot.cast({epoch, candidate}))
    return;
  note_vote(group, step);
  group.voted_at = step.now;
  group.failover = {.not_before = step.now + time_to_lead(group, step), .left_to = candidate};
}

}  // namespace banyan::sentinel

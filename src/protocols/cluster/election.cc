#include "protocols/cluster/election.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocols/cluster/claims.h"
#include "protocols/cluster/failures.h"
#include "protocols/cluster/fence.h"
#include "protocols/cluster/lag_floor.h"
#include "protocols/cluster/links.h"
#include "protocols/cluster/vanished.h"
#include "protocols/quorum/lineage.h"
#include "protocols/quorum/rounds.h"

namespace banyan::cluster {
namespace {

constexpr Duration kSettle = kTickLength;  // for the other replicas to say how much they have
constexpr Duration kRankDelay = 500ms;
static_assert(kRankDelay >= quorum::kRoundMin, "the better replica must get a whole round");
constexpr Duration kAnswerTimeMax = 5s;

// Whether our primary has failed or hands over. A handover ends in real time: while this process
// was frozen, the primary may have resumed.
bool is_wanted(const Step& step) {
  const State& state = step.state;
  const Node* primary = state.find(state.self().primary);
  if (state.self().is_primary() || !primary || primary->slots.empty()) return false;
  if (state.handover.can_start) return step.real < state.handover.until;
  return primary->has(kFailed) || may_replace_early(step);
}

// Why this replica cannot take its primary's place, as a text for the log. Empty: it can.
Bytes find_obstacle(const State& state) {
  const DataSeen& data = state.data;
  const Settings& settings = state.settings;
  const bool has_all = data.is_whole || state.inherits;
  if (!has_all || data.primary != state.self().primary)
    return "it has never completed a synchronisation with its primary.";
  if (state.handover.can_start) return {};
  if (is_below_floor(data.offset, *state.find(state.self().primary), state))
    return "it lacks more writes than primary-max-lag allows. Start the other nodes of its shard. "
           "If they are permanently lost, CLUSTER FAILOVER FORCE gives up those writes.";
  if (settings.no_failover)
    return "failover is disabled by 'cluster-replica-no-failover yes' or 'replica-priority 0' "
           "(CLUSTER FAILOVER FORCE promotes this replica), or its shard has 'repl-ack-mode "
           "quorum' and this replica is not a voter (if the voters are permanently lost, CLUSTER "
           "FAILOVER TAKEOVER promotes it in a shard without repl-voters).";
  if (settings.validity_factor == 0) return {};
  if (data.silence >= kNeverHeard)
    return "it has not reached its primary since it was restarted, and its data may be old. "
           "CLUSTER FAILOVER FORCE promotes it.";
  if (data.silence > settings.node_timeout * (settings.validity_factor + 1) + 10s)
    return "its link to the primary has been down for longer than cluster-replica-validity-factor "
           "allows. CLUSTER FAILOVER FORCE promotes it.";
  return {};
}

void explain(std::string obstacle, Step& step) {
  if (obstacle == step.state.obstacle) return;
  step.state.obstacle = std::move(obstacle);
  step.log(Level::notice, "This replica is unable to failover at present: " + step.state.obstacle);
}

bool competes(const Node& node, const State& state) {
  return node.id != state.id && node.primary == state.self().primary && node.is_working() &&
         !node.has(kNoFailover);
}

// Returns `greater` if the other replica has better data than this one. Offsets decide within one
// replication id, and for a server that reports no history.
std::strong_ordering compare_data(const Node& other, const DataSeen& data) {
  const std::optional<CopyReport> own = data.told_copy();
  if (!own || !other.copy || own->history.id() == other.copy->history.id())
    return other.offset <=> data.offset;
  const quorum::Relation relation = quorum::compare(other.copy->history, own->history);
  if (relation == quorum::Relation::contains) return std::strong_ordering::greater;
  if (relation == quorum::Relation::contained) return std::strong_ordering::less;
  // Clients have last seen the copy that has followed the primary most recently.
  const auto recency = [](const CopyReport& copy) {
    return std::pair(-std::int64_t{copy.age_s}, quorum::Lineage::of(copy.history.id()).term);
  };
  return recency(*other.copy) <=> recency(*own);
}

// Counts the replicas of our primary that go before this one: those with better data, or with equal
// data and a better priority; then those in the primary's zone; then by id.
std::size_t rank(const Step& step) {
  const State& state = step.state;
  const Node* primary = state.find(state.self().primary);
  const auto is_apart = [&](const Node& node) {
    return primary && node.labels.zone != primary->labels.zone;
  };
  const auto place = [&](const Node& node) {
    return std::tuple(node.priority, is_apart(node), node.id);
  };
  // A replica that has received all data of the primary goes first.
  const std::size_t delay = state.data.is_whole ? 0 : 2;
  return delay + static_cast<std::size_t>(std::ranges::count_if(state.nodes, [&](const auto& each) {
           const Node& node = each.second;
           if (!competes(node, state) || has_ended(node, step.now) || node.vanishing.has_vanished())
             return false;
           const std::strong_ordering order = compare_data(node, state.data);
           return std::is_gt(order) || (std::is_eq(order) && place(node) < place(state.self()));
         }));
}

// The rank of our primary among all primaries whose replicas may stand for election now. A primary
// that is replaced early has not been declared failed, so those that are out of reach count, too.
std::size_t place(const Step& step) {
  const NodeId& primary = step.state.self().primary;
  return static_cast<std::size_t>(std::ranges::count_if(step.state.nodes, [&](const auto& each) {
    const Node& node = each.second;
    return (node.has(kFailed) || node.vanishing.is_missed()) && node.is_voter() &&
           each.first < primary;
  }));
}

void schedule(Step& step) {
  Election& election = step.state.election;
  election = {.state = Election::State::waiting,
              .asked_replicas_at = step.real,
              .start = step.now,
              .rank = rank(step)};
  if (step.state.handover.can_start) return;
  election.start += quorum::place_delay(place(step), step.state.rng) +
                    static_cast<int>(election.rank) * kRankDelay;
  step.log(
      Level::notice,
      fmt::format("Start of election in {} ms. This replica has rank {} and replication offset {}.",
                  (election.start - step.now) / 1ms, election.rank, step.state.data.offset));
  for (auto& [id, node] : step.state.nodes)
    if (node.primary == step.self().primary && id != step.state.id) ping(node, step);
}

void update_rank(Step& step) {
  Election& election = step.state.election;
  const std::size_t now = rank(step);
  // The delay becomes shorter if a replica that would go first has failed, too.
  election.start += (static_cast<int>(now) - static_cast<int>(election.rank)) * kRankDelay;
  election.rank = now;
}

bool knows_rank(const Step& step) {
  const Instant asked_at = step.state.election.asked_replicas_at;
  return step.real - asked_at >= kSettle ||
         std::ranges::all_of(step.state.nodes, [&](const auto& each) {
           return !competes(each.second, step.state) || each.second.answered_at >= asked_at;
         });
}

void start_round(Step& step) {
  Election& election = step.state.election;
  step.see_epoch(quorum::next(step.state.current_epoch));
  election.state = Election::State::storing;
  election.epoch = step.state.current_epoch;
  election.promise = step.state.promises.make();
  step.log(Level::notice,
           fmt::format("Requesting votes from the primaries to take over in epoch {}.",
                       number(election.epoch)));
}

void ask(Step& step) {
  Election& election = step.state.election;
  election.state = Election::State::asking;
  election.votes.clear();
  election.asked_at[election.epoch] = step.now;
  election.asked_early_at.reset();
  if (!step.state.handover.can_start && may_replace_early(step))
    election.asked_early_at = step.real;
  const Duration length = quorum::round_length(election.round++, place(step), step.state.rng);
  election.start = step.now + std::max(length, 2 * election.answer_time);
  for (const auto& [id, node] : step.state.nodes) request_vote(node, step);
}

void win(Step& step) {
  State& state = step.state;
  const std::optional<Instant> asked_early_at = state.election.asked_early_at;
  const Instant fenced_until = state.my_primary()->fenced_until;
  step.log(Level::notice, "With the election won, this replica becomes the primary of its shard.");
  take_over(state.election.epoch, step);
  if (!asked_early_at) return;
  state.quiet_until = *asked_early_at + kEarlyVoteLasts;
  state.early_win = EarlyWin{.votes_last_until = state.quiet_until, .fenced_until = fenced_until};
}

void count_votes(Step& step) {
  State& state = step.state;
  Election& election = state.election;
  const std::size_t needed = quorum::majority(state.voters());
  // If the primary was heard after an early request, we have vouched for it.
  const Node& primary = *state.my_primary();
  const bool is_void = election.asked_early_at && !primary.vanishing.has_vanished();
  if (election.votes.size() >= needed && election.epoch > primary.config_epoch && !is_void)
    return win(step);
  if (step.now < election.start) return;
  explain(
      fmt::format("it needs {} votes and has received {} so far.", needed, election.votes.size()),
      step);
  start_round(step);
}

}  // namespace

void request_vote(const Node& node, Step& step) {
  const Election& election = step.state.election;
  if (election.state != Election::State::asking || node.has(kHandshake)) return;
  if (election.asked_early_at && !node.marks.watches) return;
  // Sent on the same link before the request, so that the voter knows of the failure first.
  const Node& primary = *step.state.my_primary();
  if (primary.has(kFailed)) {
    Message failure = step.message(MessageType::fail);
    failure.body = Failure{primary.id};
    step.send(node, std::move(failure));
  }
  Message request = step.message(MessageType::vote_request);
  request.header.current_epoch = election.epoch;  // ours may have grown since
  if (step.state.handover.can_start) request.header.message_flags |= kForced;
  if (may_lag(step.state)) request.header.message_flags |= kMayLag;
  request.header.marks.is_deputy = election.asked_early_at.has_value();
  request.header.marks.inherits = step.state.handover.is_inheritance;
  step.send(node, std::move(request));
}

void run_election(Step& step) {
  State& state = step.state;
  Election& election = state.election;
  if (!is_wanted(step)) {
    election = {};
    state.obstacle.clear();
    return;
  }
  if (const Bytes obstacle = find_obstacle(state); !obstacle.empty()) {
    election = {};
    return explain(std::string(obstacle), step);
  }
  switch (election.state) {
    case Election::State::none:
      schedule(step);
      if (state.handover.can_start) run_election(step);
      return;
    case Election::State::waiting:
      update_rank(step);
      if (state.handover.can_start || (step.now >= election.start && knows_rank(step)))
        start_round(step);
      return;
    case Election::State::storing:
      if (state.promises.kept(election.promise)) return ask(step);
      if (state.promises.is_failing())
        explain("the cluster configuration file cannot be written.", step);
      return;
    case Election::State::asking:
      return count_votes(step);
  }
}

void on_vote(const Node& voter, const Header& header, Step& step) {
  Election& election = step.state.election;
  const auto asked_at = election.asked_at.find(header.current_epoch);
  if (asked_at == election.asked_at.end() || !voter.is_voter()) return;
  // Votes that come late, of voters that are busy or whose disks are, tell how long this round must
  // last for theirs to count.
  election.answer_time =
      std::clamp(step.now - asked_at->second, election.answer_time, kAnswerTimeMax);
  election.start =
      std::max(election.start, election.asked_at.rbegin()->second + 2 * election.answer_time);
  if (election.state != Election::State::asking || header.current_epoch != election.epoch) return;
  if (std::ranges::find(election.votes, voter.id) != election.votes.end()) return;
  election.votes.push_back(voter.id);
  run_election(step);
}

}  // namespace banyan::cluster

#include "node/cluster/shard_voters.h"

#include <fmt/format.h>

#include "node/cluster/slot_keys.h"
#include "node/replication/replication.h"

namespace banyan::node {

namespace {

// After cluster-node-timeout, a cluster that has a majority gets this long for its own election.
constexpr Duration kClusterElectionTime = 3s;
constexpr Duration kHelperStagger = 300ms;
constexpr Duration kVoterAnswerTime = 300ms, kVoterAnswerPoll = 2ms;

replication::Address replication_address(const cluster::Node& node, const Node& ours) {
  return {node.address.host, node.address.client_port(ours.settings().tls.replication)};
}

const cluster::Node* node_named(const cluster::State& state, const std::string& name) {
  const auto id = cluster::NodeId::parse(name);
  return id ? state.find(*id) : nullptr;
}

}  // namespace

QuorumGroup& ShardVoters::quorum() const { return member_.node().replication().quorum(); }

void ShardVoters::start() {
  quorum().set_has_slots([this] { return member_.state().self().is_voter(); });
  quorum().links().set_find_node(
      [this](const std::string& name) -> std::optional<replication::Address> {
        const cluster::Node* const node = node_named(member_.state(), name);
        if (node == nullptr || node->address.host.empty()) return std::nullopt;
        return replication_address(*node, member_.node());
      });
}

void ShardVoters::tick() {
  if (!quorum().is_on()) return;
  const Worker::Inside inside(member_.node().main_worker());
  if (quorum().is_named_by_cluster()) {
    leave_other_group();
    update_names();
    keep_roster();
  } else {
    join_own_shard();
  }
  want_to_lead();
  help_shard();
  follow_source();
  report_missing_voters();
}

void ShardVoters::on_reset() {
  if (!quorum().is_on() || !quorum().is_named_by_cluster()) return;
  quorum().leave_group();
  quorum().set_names(member_.state().id.str(), {member_.state().id.str()}, {});
}

std::string ShardVoters::voter_name(const cluster::Node& node) const {
  const replication::Address address = replication_address(node, member_.node());
  for (const std::string& voter : quorum().core().voters())
    if (voter == node.id.text() ||
        voter == fmt::format("{}:{}", node.labels.hostname, address.port) ||
        quorum().links().is_same(voter, replication::format_address(address.host, address.port)))
      return voter;
  return "";
}

bool ShardVoters::is_in_shard(const cluster::Node& node) const {
  const cluster::State& state = member_.state();
  return !node.has(cluster::kHandshake) && state.shard_of(node) == state.shard_of(state.self());
}

// Our view of the cluster may be wrong about a voter having moved, so the voter itself must confirm
// that it has left the group.
bool ShardVoters::has_left(const std::string& voter) {
  const cluster::Node* const node = node_named(member_.state(), voter);
  if (node == nullptr) return true;
  if (is_in_shard(*node)) return false;
  const quorum_mode::Voter& core = quorum().core();
  const auto* const its = core.peers().recent_answer(voter, member_.now().instant);
  return (its != nullptr && its->roster && its->roster->group.empty()) ||
         quorum().probe_for_other_group(voter);
}

// ---- Voters that are listed in repl-voters.

// If the list does not even contain this node under its cluster address, then it names nodes in
// some other way, and the check is impossible.
Result<> ShardVoters::check_primary(const cluster::Node& primary) const {
  const cluster::State& state = member_.state();
  if (!quorum().is_voter() || quorum().is_named_by_cluster() || voter_name(state.self()).empty() ||
      !voter_name(state.leader_of(primary)).empty())
    return {};
  return fail(
      fmt::format("This node is a voter of the group {}, but that primary is not. Choose a primary "
                  "from repl-voters, or start all nodes without repl-voters, so that the nodes of "
                  "each shard are its voters",
                  quorum_mode::to_text(quorum().core().voters())));
}

Result<> ShardVoters::check_slots() {
  if (!quorum().is_voter() || quorum().is_named_by_cluster() ||
      !member_.state().self().slots.empty())
    return {};
  std::string owner = owner_among_voters() != nullptr ? voter_name(*owner_among_voters()) : "";
  if (must_ask_for_slots())
    for (const std::string& voter : quorum().core().voters())
      if (const auto* const its =
              quorum().core().peers().recent_answer(voter, member_.now().instant);
          its != nullptr && its->has_slots)
        owner = voter;
  if (owner.empty()) return {};
  slots_refused_at_ = member_.now().instant;
  slots_refusal_ = fmt::format(
      "{} is in repl-voters of this node and has slots, but only one voter of a group can be a "
      "primary. Start all nodes without repl-voters, so that the nodes of each shard are its "
      "voters",
      owner);
  return fail(std::string(slots_refusal_));
}

Result<> ShardVoters::check_meeting() {
  constexpr Duration kSameAttempt = 5s;
  const std::string why = std::exchange(slots_refusal_, {});
  if (why.empty() || member_.now().instant - slots_refused_at_ > kSameAttempt) return {};
  return fail("The cluster would lack the slots that this node has just refused: " + why);
}

const cluster::Node* ShardVoters::owner_among_voters() const {
  for (const auto& [id, node] : member_.state().nodes)
    if (node.is_voter() && !voter_name(node).empty()) return &node;
  return nullptr;
}

bool ShardVoters::must_ask_for_slots() const {
  const cluster::State& state = member_.state();
  return quorum().is_voter() && !quorum().is_named_by_cluster() && state.nodes.size() == 1 &&
         state.self().slots.empty();
}

void ShardVoters::ask_for_slots(Task then) {
  for (const std::string& voter : quorum().core().voters())
    (void)quorum().probe_for_other_group(voter);
  await_answers(member_.now().instant, std::move(then));
}

void ShardVoters::await_answers(Instant asked_at, Task then) {
  member_.node().env().main_loop().call_after(
      kVoterAnswerPoll, [this, asked_at, next = std::move(then)]() mutable {
        const Worker::Inside inside(member_.node().main_worker());
        const auto answers = std::ranges::count_if(
            quorum().core().peers().all(),
            [&](const auto& peer) { return peer.second.answered_at > asked_at; });
        if (answers + 1 < std::ssize(quorum().core().voters()) &&
            member_.now().instant - asked_at < kVoterAnswerTime)
          return await_answers(asked_at, std::move(next));
        next();
      });
}

// redis-cli --cluster create continues when CLUSTER REPLICATE is refused. The list allows only one
// primary, so this node joins that primary by itself.
void ShardVoters::join_own_shard() {
  const cluster::State& state = member_.state();
  if (!quorum().is_voter() || !state.self().is_primary() || !state.self().slots.empty()) return;
  const cluster::Node* const owner = owner_among_voters();
  if (owner == nullptr || !owner->is_working() || SlotKeys(member_.node().keyspace()).has_any())
    return;
  const cluster::NodeId id = owner->id;
  if (member_.run([&](cluster::Cluster& core, cluster::Time now, cluster::Actions& out) {
        return core.replicate(id, false, now, out);
      }))
    member_.node().logger().notice(
        "This node becomes a replica of {}, which is in repl-voters and owns slots.",
        member_.state().label_of(id));
}

// ---- Voters that are named by the cluster.

// A primary that is not in our roster may have joined the group while this node was down. Only its
// own answer shows that it belongs to another group.
void ShardVoters::leave_other_group() {
  const cluster::State& state = member_.state();
  const quorum_mode::Electorate& electorate = quorum().core().electorate();
  if (!electorate.roster().has_stamp()) return;
  const std::string primary = state.self().primary.str();
  const bool has_moved = !primary.empty() && !electorate.has(primary) &&
                         (electorate.voters() == quorum_mode::Names{state.id.str()} ||
                          quorum().probe_for_other_group(primary));
  if (!has_moved && electorate.seat().name == state.id.text()) return;
  quorum().leave_group();
  update_names();
  if (!primary.empty()) quorum().attach();
}

// A primary without a roster needs the promises of its whole shard, because another node may have a
// roster. Once there is a roster, CLUSTER FORGET is the operator's statement that a voter is
// permanently gone. A replica does not remove voters that have moved, because its shard may have
// continued without it.
void ShardVoters::update_names() {
  const cluster::State& state = member_.state();
  quorum_mode::Names shard, remaining;
  for (const auto& [id, node] : state.nodes)
    if (is_in_shard(node)) shard.push_back(id.str());
  if (quorum().core().electorate().roster().has_stamp() &&
      !state.leader_of(state.self()).slots.empty())
    for (const std::string& voter : quorum_mode::Names(quorum().core().voters()))
      if (state.self().is_primary() ? !has_left(voter) : node_named(state, voter) != nullptr)
        remaining.push_back(voter);
  quorum().set_names(state.id.str(), std::move(shard), std::move(remaining));
}

// Makes one change at a time, and retries a refused change at the next tick. A replica becomes a
// voter when it has the data, so that no write waits for its first synchronisation. In an empty
// shard it becomes a voter at once, so that no write is confirmed by the primary alone.
void ShardVoters::keep_roster() {
  const cluster::State& state = member_.state();
  if (!quorum().leads() || !state.self().is_primary()) return;
  const quorum_mode::Names voters = quorum().core().voters();
  for (const std::string& voter : voters) {
    quorum_mode::Names fewer = voters;
    std::erase(fewer, voter);
    if (has_left(voter) && quorum().order_voters(fewer)) return;
  }
  const bool is_empty = !SlotKeys(member_.node().keyspace()).has_any();
  for (const auto& [id, feed] : member_.node().replication().replicas().all()) {
    const replication::ReplicaFeed& replica = feed->core();
    const cluster::Node* const node = node_named(state, replica.profile().voter);
    const bool has_data =
        replica.state() == replication::ReplicaFeed::State::online && !replica.is_in_doubt();
    if (node == nullptr || node->primary != state.id || (!has_data && !is_empty) ||
        quorum_mode::has_name(voters, replica.profile().voter))
      continue;
    quorum_mode::Names more = voters;
    more.push_back(replica.profile().voter);
    if (quorum().order_voters(more)) return;
  }
}

// ---- Leading.

// A voter stops trying to lead when it hears of another leader, such as the one that new voters
// elect before the shard exists. If the cluster then makes this node the primary, there is no
// cluster election that would order it to lead, so it must ask again here.
void ShardVoters::want_to_lead() {
  const cluster::State& state = member_.state();
  if (!quorum().core().is_voter() || quorum().leads() || !state.self().is_primary() || state.is_fed)
    return;
  const auto follows_us = [&](const auto& each) { return each.second.primary == state.id; };
  const bool has_shard =
      !state.self().slots.empty() || std::ranges::any_of(state.nodes, follows_us);
  if (has_shard || quorum().core().voters().size() == 1) quorum().want_to_lead();
}

// If the primary still answers as a voter, it will stand for election itself.
bool ShardVoters::needs_help() const {
  const cluster::State& state = member_.state();
  const quorum_mode::Voter& core = quorum().core();
  const cluster::Node* const primary = state.find(state.self().primary);
  if (primary == nullptr || primary->slots.empty() || state.settings.no_failover ||
      core.promise() == quorum_mode::Promise{} ||
      core.leaderless_for() <= state.settings.node_timeout)
    return false;
  const Instant now = member_.now().instant;
  const auto place = std::ranges::find(core.voters(), core.self()) - core.voters().begin();
  const Duration wait =
      (now < state.lease_until ? kClusterElectionTime : 0s) + (place + 1) * kHelperStagger;
  return core.leaderless_for() > state.settings.node_timeout + wait &&
         core.peers().recent_answer(voter_name(*primary), now) == nullptr;
}

void ShardVoters::help_shard() {
  if (member_.state().self().is_primary()) {
    is_helping_ = false;
  } else if (needs_help()) {
    is_helping_ = has_helped_ = true;
    quorum().want_to_lead();
  } else if (quorum().core().state() == quorum_mode::Voter::State::following) {
    if (std::exchange(is_helping_, false)) quorum().cancel_wanting();
  }
  if (!is_helping_ || !quorum().leads() || member_.node().replication().is_replica()) return;
  member_.node().logger().notice("The voters of this shard have elected this replica.");
  const Result<> taken =
      member_.run([](cluster::Cluster& core, cluster::Time now, cluster::Actions& out) {
        return core.fail_over(cluster::HandoverKind::takeover, now, out);
      });
  if (!taken)
    member_.node().logger().warning("The elected replica cannot take over the slots: {}",
                                    taken.error().text());
}

// A replica that has fetched from another voter and then lost the election still follows that
// voter. Point it back to the source that the cluster has assigned to it.
void ShardVoters::follow_source() {
  const cluster::State& state = member_.state();
  const cluster::Node* const source = state.find(state.fed_by);
  if (!has_helped_ || state.self().is_primary() || source == nullptr ||
      quorum().core().state() != quorum_mode::Voter::State::following || is_helping_)
    return;
  has_helped_ = false;
  Replication& ours = member_.node().replication();
  const replication::Address address = replication_address(*source, member_.node());
  if (ours.upstream().link().primary() != address) ours.follow(address, "");
}

// ---- Orders to lead.

Result<> ShardVoters::check_candidate(cluster::HandoverKind kind) const {
  if (!quorum().is_on() || quorum().is_voter()) return {};
  if (!quorum().is_named_by_cluster())
    return fail("This node cannot lead its shard because it is not in repl-voters");
  for (const std::string& voter : quorum().core().voters()) {
    const auto* const its = quorum().core().peers().recent_answer(voter, member_.now().instant);
    if (its != nullptr && its->roster && its->roster->is_bound &&
        quorum_mode::has_name(its->roster->voters, voter))
      return fail(
          fmt::format("This node is not a voter of its shard yet, but the voter {} is reachable. "
                      "If the shard has no leader, send CLUSTER FAILOVER TAKEOVER to that node",
                      voter));
  }
  if (kind == cluster::HandoverKind::takeover) return {};
  return fail(
      "This node is not a voter of its shard yet. If the voters are permanently lost, use CLUSTER "
      "FAILOVER TAKEOVER, which loses the writes that only they had");
}

// A primary that does not lead already has the slots, so it only needs to take over among the
// voters.
Result<> ShardVoters::fail_over(cluster::HandoverKind kind) {
  TRY_DO(check_candidate(kind));
  const cluster::State& state = member_.state();
  if (kind == cluster::HandoverKind::takeover && quorum().is_on() &&
      quorum().is_named_by_cluster() && !quorum().leads() &&
      !state.leader_of(state.self()).slots.empty()) {
    quorum().take_over();
    if (state.self().is_primary()) return {};
  }
  return member_.run([&](cluster::Cluster& core, cluster::Time now, cluster::Actions& out) {
    return core.fail_over(kind, now, out);
  });
}

// Even a majority may need the missing voters if its members have restarted. That shows only when
// the election is overdue.
void ShardVoters::report_missing_voters() {
  constexpr Duration kReportAfter = 5s, kOverdue = 10s, kReportPause = 60s;
  const cluster::State& state = member_.state();
  const quorum_mode::Voter& core = quorum().core();
  const Instant now = member_.now().instant;
  if (!quorum().is_voter() || core.leaderless_for() < kReportAfter || now < reports_at_ ||
      core.state() == quorum_mode::Voter::State::fetching ||
      state.leader_of(state.self()).slots.empty())
    return;
  quorum_mode::Names silent;
  for (const std::string& voter : core.voters())
    if (voter != core.self() && core.peers().recent_answer(voter, now) == nullptr)
      silent.push_back(voter);
  const bool has_majority = core.voters().size() - silent.size() >= core.electorate().majority();
  if (silent.empty() ||
      (has_majority && core.leaderless_for() < state.settings.node_timeout + kOverdue))
    return;
  reports_at_ = now + kReportPause;
  for (std::string& voter : silent)
    if (const auto id = cluster::NodeId::parse(voter)) voter = state.label_of(*id);
  member_.node().logger().warning(
      "This shard has no leader, and these voters do not answer: {}. Start them again. If they are "
      "permanently lost, {}. That loses the writes that only they had.",
      quorum_mode::to_text(silent),
      quorum().is_named_by_cluster()
          ? "send CLUSTER FAILOVER TAKEOVER to one of the remaining voters"
          : "remove them from repl-voters on all remaining voters");
}

}  // namespace banyan::node

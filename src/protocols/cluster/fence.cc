#include "protocols/cluster/fence.h"

#include <algorithm>

#include "protocols/cluster/links.h"

namespace banyan::cluster {
namespace {

constexpr Duration kDeputyLate = 600ms;  // the rest of kFenceLength is for the voters' answers
constexpr Duration kTermReserve = 1s;    // so long after an appointment, answers may tell of it
static_assert(kDeputyLate + 2 * quorum::kMissedAfter < kFenceLength,
              "the voters must be able to vouch before the fence closes");
static_assert(kTermReserve > kDeputyLate, "an appointment must last until the next one");

// Since when a majority of the voters has vouched for us.
Instant majority_vouched_at(const Step& step) {
  std::vector<Instant> times;
  for (const auto& [id, node] : step.state.nodes)
    if (node.is_voter()) times.push_back(id == step.state.id ? step.real : node.vouched_at);
  if (times.empty()) return {};
  const auto decisive =
      times.begin() + static_cast<std::ptrdiff_t>(quorum::majority(times.size()) - 1);
  std::ranges::nth_element(times, decisive, std::greater<>());
  return *decisive;
}

// Since when all deputies have vouched for us; nullopt: there are none.
std::optional<Instant> deputies_vouched_at(const State& state) {
  std::optional<Instant> oldest;
  for (const auto& [id, node] : state.nodes)
    if (node.deputy_until) oldest = std::min(oldest.value_or(Instant::max()), node.vouched_at);
  return oldest;
}

template <class Predicate>
bool is_majority_of_voters(const State& state, Predicate holds) {
  const auto count = std::ranges::count_if(
      state.nodes, [&](const auto& each) { return each.second.is_voter() && holds(each.second); });
  return static_cast<std::size_t>(count) >= quorum::majority(state.voters());
}

void appoint_deputies(Step& step) {
  State& state = step.state;
  const auto votes_early = [&](const Node& node) {
    return node.id != state.id && node.marks.watches;
  };
  if (!state.settings.watches || !is_majority_of_voters(state, votes_early)) return;
  for (auto& [id, node] : state.nodes) {
    if (node.primary != state.id || !node.marks.watches || node.has(kNoFailover)) continue;
    if (node.is_working()) beat(node, step);
    // After a restart we must know that it is our replica.
    const bool is_known = node.deputy_until || state.promises.all_kept();
    if (!is_known || node.offset == 0 || step.real - node.vouched_at >= kDeputyLate) continue;
    node.appointed_until = step.real + kTermReserve;
    node.deputy_until = node.appointed_until + kDeputyTerm;
  }
}

void dismiss_deputies(Step& step) {
  for (auto& [id, node] : step.state.nodes) {
    if (!node.deputy_until || step.real < *node.deputy_until) continue;
    if (!step.self().is_voter() || majority_vouched_at(step) >= *node.deputy_until)
      node.deputy_until.reset();
  }
}

void judge_fence(Step& step) {
  State& state = step.state;
  const auto deputies = step.self().is_voter() ? deputies_vouched_at(state) : std::nullopt;
  state.fence_at =
      deputies ? std::max(*deputies, majority_vouched_at(step)) + kFenceLength : Instant::max();
  const auto is_there = [](const Node& node) {
    return node.vanishing.out_of_reach_for() < quorum::kVanishedAfter;
  };
  const bool is_cut_off = step.real >= state.fence_at && !is_majority_of_voters(state, is_there);
  if (std::exchange(state.is_cut_off, is_cut_off) == is_cut_off) return;
  step.log(is_cut_off ? Level::warning : Level::notice,
           is_cut_off
               ? "This primary reaches neither its replicas nor a majority of the primaries. It "
                 "refuses clients, because a replica may take over. Check the network."
               : "This node is no longer cut off from the cluster.");
}

}  // namespace

void restore_fence(State& state, Instant now) {
  for (auto& [id, node] : state.nodes) {
    node.disowned_until = now + kDisowning;
    if (state.settings.watches && node.primary == state.id) node.deputy_until = now + kDeputyTerm;
  }
}

void keep_fence(Step& step) {
  const bool is_voter = step.self().is_voter();
  if (is_voter) appoint_deputies(step);
  dismiss_deputies(step);
  judge_fence(step);
  const std::optional<Instant> deputies = deputies_vouched_at(step.state);
  if (!is_voter || !deputies) return;
  const bool needs_voters = step.real - *deputies >= kDeputyLate;
  for (auto& [id, node] : step.state.nodes)
    if (node.deputy_until || (needs_voters && node.is_voter())) beat(node, step);
}

void on_fence_answer(Node& node, const Marks& marks, Step& step) {
  if (marks.is_deputy) node.fenced_until = node.answered_at + kDeputyTerm;
  if (marks.disowns) return;
  node.vouched_at = node.answered_at;
  if (step.state.fence_at < step.real + kDeputyLate) judge_fence(step);
}

}  // namespace banyan::cluster

#include "protocols/cluster/vanished.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocols/cluster/fence.h"
#include "protocols/cluster/links.h"

namespace banyan::cluster {
namespace {

constexpr Duration kSuspicionLasts = 1s;  // and so does a voter's answer to a suspicion

// Our primary, if we are its deputy for long enough to win an election.
const Node* find_deputed(const Step& step) {
  const State& state = step.state;
  const Node* primary = state.find(state.self().primary);
  const bool is_deputy = primary && primary->is_voter() && state.settings.watches &&
                         !state.settings.no_failover &&
                         step.real + kEarlyVoteLasts < primary->fenced_until;
  return is_deputy ? primary : nullptr;
}

void judge_reach(Node& node, Step& step) {
  if (node.is_connected && !node.waiting_since) node.vanishing.end();
  if (node.has(kNoAddress) || (!node.is_connected && node.has_broken))
    node.vanishing.lose_link(step.now);
  const bool had_vanished = node.vanishing.has_vanished();
  node.vanishing.advance(step.now);
  if (node.link != 0 && node.vanishing.needs_new_link(node.linked_at)) replace_link(node, step);
  if (had_vanished || !node.vanishing.has_vanished() || !node.is_voter()) return;
  step.log(Level::notice,
           fmt::format("Node {} is unreachable: its machine does not respond.", node.label()));
  if (step.now < node.suspected_until) ping_replicas(node, step);
}

void excuse_all_if_cut_off(State& state) {
  const auto within_reach = std::ranges::count_if(state.nodes, [](const auto& each) {
    return each.second.is_voter() && !each.second.vanishing.is_missed();
  });
  if (static_cast<std::size_t>(within_reach) >= quorum::majority(state.voters())) return;
  for (auto& [id, node] : state.nodes) node.vanishing.excuse();
}

}  // namespace

void watch_machines(Step& step) {
  State& state = step.state;
  for (auto& [id, node] : state.nodes) {
    if (!state.settings.watches) node.vanishing.end();
    if (!state.settings.watches || id == state.id || node.has(kHandshake)) continue;
    judge_reach(node, step);
    const bool is_deputed = id == step.self().primary && node.marks.is_deputy;
    if (is_deputed || step.now < node.suspected_until) beat(node, step);
  }
  excuse_all_if_cut_off(state);
  const Node* primary = find_deputed(step);
  state.suspects_primary = primary && primary->vanishing.is_missed();
  if (!state.suspects_primary) return;
  for (auto& [id, node] : state.nodes)
    if (node.is_voter() && node.marks.watches) beat(node, step);
}

void on_vanished_marks(const Node& sender, Step& step) {
  State& state = step.state;
  if (!state.settings.watches) return;
  if (Node* primary = state.my_primary())
    primary->vanish_reports.hear(sender.id, sender.marks.has_vanished, step.now);
  Node* suspect = sender.marks.suspects ? state.find(sender.primary) : nullptr;
  if (!suspect || !step.self().is_voter()) return;
  suspect->suspected_until = step.now + kSuspicionLasts;
  beat(*suspect, step);
}

bool may_replace_early(const Step& step) {
  const Node* primary = find_deputed(step);
  if (!primary || !primary->vanishing.has_vanished()) return false;
  const auto reports = std::ranges::count_if(step.state.nodes, [&](const auto& each) {
    return each.second.is_voter() &&
           primary->vanish_reports.agrees(each.first, step.now, kSuspicionLasts);
  });
  return static_cast<std::size_t>(reports) >= quorum::majority(step.state.voters());
}

}  // namespace banyan::cluster

#include "protocols/cluster/failures.h"

#include <fmt/format.h>

#include <algorithm>

namespace banyan::cluster {
namespace {

constexpr Duration kReplaced = quorum::kReplacedWithin;

// A replica with data.
bool has_heir(const Node& node, const State& state) {
  return std::ranges::any_of(state.nodes, [&](const auto& each) {
    const Node& other = each.second;
    const std::uint64_t offset = other.id == state.id ? state.data.told_offset() : other.offset;
    return other.primary == node.id && other.is_working() && !other.has(kNoFailover) && offset > 0;
  });
}

void mark_failed(Node& node, Step& step) {
  node.is_replaced_soon = !node.has(kSilent) && has_ended(node, step.now);
  node.set(kSilent, false);
  node.set(kFailed, true);
  node.failed_at = step.now;
  node.note_change(step.now);
  step.changed();
}

void declare_failed(Node& node, Step& step) {
  mark_failed(node, step);
  Message message = step.message(MessageType::fail);
  message.body = Failure{node.id};
  step.send_all(message);
}

// Voters that say so, this node included.
std::size_t count(const quorum::OpinionsOf<NodeId>& reports, Duration fresh, const Step& step) {
  const State& state = step.state;
  std::size_t count = state.self().is_voter() ? 1 : 0;
  for (const auto& [id, voter] : state.nodes)
    if (voter.is_voter() && reports.agrees(id, step.now, fresh)) ++count;
  return count;
}

bool is_agreed(const Node& node, const Step& step) {
  const std::size_t needed = quorum::majority(step.state.voters());
  if (node.has(kSilent))
    return count(node.reports, 2 * step.state.settings.node_timeout, step) >= needed;
  return has_ended(node, step.now) && has_heir(node, step.state) &&
         count(node.end_reports, quorum::kRefusalFresh, step) >= needed;
}

bool is_about_to_be_replaced(const Node& node, AwakeInstant now) {
  return node.is_replaced_soon && now - node.failed_at <= kReplaced;
}

bool is_covered(const Step& step) {
  std::size_t slots = 0;
  for (const auto& [id, node] : step.state.nodes)
    if (!node.has(kFailed) || is_about_to_be_replaced(node, step.now)) slots += node.slots.count();
  return slots == kClusterSlots;
}

}  // namespace

bool has_ended(const Node& node, AwakeInstant now) {
  return !node.is_connected && node.its_link == 0 && node.has_hung_up &&
         node.refusals.length() >= quorum::kRestartMax &&
         now - node.refusals.last() <= quorum::kRefusalFresh;
}

bool is_in_touch(const Node& node, const Step& step) {
  return step.real - node.heard_at < step.state.settings.node_timeout && !has_ended(node, step.now);
}

void on_end_report(Node& about, const Node& sender, Step& step) {
  step.log(Level::verbose, fmt::format("Node {} reports that the process of {} has ended.",
                                       sender.label(), about.label()));
  about.end_reports.hear(sender.id, true, step.now);
  judge_failure(about, step);
}

void on_report(Node& about, const Node& sender, bool is_silent, Step& step) {
  // While no majority answers us, and shortly after, messages may be long delayed.
  const Instant minority_at = step.state.minority_at;
  const Duration grace = step.state.settings.return_delay() / 2;
  if (step.real >= step.state.lease_until || step.real - minority_at < grace) return;
  const Duration fresh = 2 * step.state.settings.node_timeout;
  if (about.reports.agrees(sender.id, step.now, fresh) != is_silent)
    step.log(Level::verbose,
             fmt::format("Node {} reports that node {} is {}.", sender.label(), about.label(),
                         is_silent ? "unreachable" : "reachable again"));
  about.reports.hear(sender.id, is_silent, step.now);
  if (is_silent) judge_failure(about, step);
}

void on_fail_message(const NodeId& about, Step& step) {
  Node* node = step.state.find(about);
  if (!node || about == step.state.id || node->has(kFailed)) return;
  node->failure_told_at = step.real;
  believe_failure(*node, step);
}

void believe_failure(Node& node, Step& step) {
  if (!node.failure_told_at) return;
  const bool is_alive = node.heard_at > *node.failure_told_at;
  const bool is_recent = step.real - node.heard_at < step.state.settings.node_timeout / 2;
  const bool is_gone = has_ended(node, step.now) || node.vanishing.has_vanished();
  if (!is_alive && is_recent && !is_gone) return;
  node.failure_told_at.reset();
  if (!is_alive && !node.has(kFailed)) mark_failed(node, step);
}

void judge_failure(Node& node, Step& step) {
  if (node.has(kFailed) || !is_agreed(node, step)) return;
  step.log(Level::notice,
           fmt::format("A majority of the primaries agrees that node {} has failed{}.",
                       node.label(), node.has(kSilent) ? "" : ": its process has ended"));
  declare_failed(node, step);
}

void judge_recovery(Node& node, Step& step) {
  const bool has_waited = node.is_replaced_soon
                              ? !is_about_to_be_replaced(node, step.now)
                              : step.now - node.failed_at > 2 * step.state.settings.node_timeout;
  if (node.is_voter() && !has_waited) return;
  step.log(Level::notice,
           fmt::format("Node {} is reachable again and no longer counts as failed.", node.label()));
  node.set(kFailed, false);
  node.note_change(step.now);
  step.changed();
}

bool has_heard_majority(const State& state, Instant told_at) {
  const auto heard = std::ranges::count_if(state.nodes, [&](const auto& each) {
    const Node& node = each.second;
    return node.is_voter() && (node.id == state.id || node.answered_at >= told_at);
  });
  return static_cast<std::size_t>(heard) >= quorum::majority(state.voters());
}

bool is_predecessor_fenced(Step& step) {
  State& state = step.state;
  EarlyWin& win = *state.early_win;
  // We do not count: the predecessor counts itself in our place, so a majority with us in it need
  // not have a voter in common with a majority of the predecessor.
  const auto others = std::ranges::count_if(state.nodes, [&](const auto& each) {
    const Node& node = each.second;
    return node.is_voter() && node.id != state.id && node.answered_at >= state.led_since;
  });
  if (!win.known_at && static_cast<std::size_t>(others) >= quorum::majority(state.voters()))
    win.known_at = step.real;
  if (!win.known_at || *win.known_at > win.fenced_until) return false;
  return *win.known_at <= win.votes_last_until ||
         step.real - *win.known_at >= quorum::kVanishedAfter;
}

void judge_acclaim(Step& step) {
  State& state = step.state;
  if (!has_heard_majority(state, state.led_since)) return;
  if (!state.known_since) state.known_since = step.real;
  if (!state.votes_above) state.votes_above = state.current_epoch;
  // Meanwhile the old primary may have come back, or given up the handover, and a majority may have
  // confirmed its role: then it may serve for as long as that lasts.
  const Node& me = step.self();
  Node* old = me.predecessors.empty() ? nullptr : state.find(me.predecessors.front());
  const bool is_quiet =
      !old || !old->is_primary() ||
      (state.early_win ? is_predecessor_fenced(step) : step.real <= state.quiet_until);
  state.is_acclaimed = is_quiet || step.real - *state.known_since >= state.settings.node_timeout;
  if (!state.is_acclaimed || !std::exchange(state.early_win, std::nullopt)) return;
  // Clients should learn that it is gone. Without slots it causes no further election.
  if (old && old->slots.empty() && !old->has(kFailed) && old->vanishing.has_vanished())
    declare_failed(*old, step);
}

void judge_state(Step& step) {
  State& state = step.state;
  const Duration timeout = state.settings.node_timeout;
  std::vector<Instant> answers;
  for (const auto& [id, node] : state.nodes)
    if (node.is_voter()) answers.push_back(id == state.id ? step.real : node.answered_at);
  const std::size_t needed = quorum::majority(answers.size());
  if (answers.size() >= needed) {
    const auto decisive = answers.begin() + static_cast<std::ptrdiff_t>(needed - 1);
    std::ranges::nth_element(answers, decisive, std::greater<>());
    state.lease_until = *decisive + timeout;
  }
  const bool has_majority =
      answers.size() >= needed && step.real < state.lease_until && !state.behind;
  bool is_ok = has_majority && (!state.settings.needs_full_coverage || is_covered(step));
  // A primary that comes back waits: meanwhile other nodes can tell it that it was replaced, and it
  // asks them again.
  const Duration delay = state.settings.return_delay();
  if (!has_majority) state.minority_at = step.real;
  state.was_ok = has_majority && (state.was_ok || state.is_ok);
  if (answers.empty())
    state.minority_at -= delay;  // no slots are assigned: none of ours were taken
  const bool is_told = answers.empty() || has_heard_majority(state, state.minority_at + delay / 2);
  const bool has_waited =
      step.real - state.minority_at >= delay && is_told && !state.awaits_replicas;
  if (is_ok && !state.was_ok && step.self().is_primary() && !has_waited) return;
  if (is_ok == state.is_ok) return;
  state.is_ok = is_ok;
  step.log(is_ok ? Level::notice : Level::warning,
           fmt::format("The state of the cluster is now '{}'.", is_ok ? "ok" : "fail"));
}

}  // namespace banyan::cluster

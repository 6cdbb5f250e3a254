#include "protocols/cluster/handover.h"

#include <fmt/format.h>

#include "protocols/cluster/claims.h"
#include "protocols/cluster/links.h"

namespace banyan::cluster {
namespace {

constexpr Duration kReserve = 1s;  // for us to end the pause before it ends by itself

// How long the primary pauses writes: longer than the replica tries to win. The replica could win
// at the last moment, and a write after that would be lost.
Duration pause_length(const State& state) {
  return state.settings.handover_timeout * 11 / 10 + state.settings.quiet_time();
}

// The replica may have won the election, and other nodes may know it.
void lead_on(Step& step) {
  State& state = step.state;
  state.led_since = step.real;
  state.rises_until = step.real + 1s;
  state.quiet_until = Instant::max();
  state.known_since.reset();
  state.is_acclaimed = false;
  for (auto& [id, node] : state.nodes)
    if (node.is_voter() && id != state.id) ping(node, step);
}

// What a handover was waiting for when its time ran out, as a text for the log.
std::string awaited(const State& state) {
  const Handover& handover = state.handover;
  if (state.self().is_primary()) return "the replica has not taken over. Its log gives the reason.";
  if (handover.can_start)
    return state.obstacle.empty() ? "this replica has not won its election." : state.obstacle;
  if (!handover.offset) return "the primary has not reported that its writes are paused.";
  return "this replica has not caught up with its primary. Check its lag, and try again.";
}

}  // namespace

Result<> start_handover(HandoverKind kind, Step& step) {
  const Node& me = step.self();
  if (me.is_primary()) return fail("You should send CLUSTER FAILOVER to a replica");
  Node* primary = step.state.my_primary();
  if (!primary) return fail("I'm a replica but my master is unknown to me");
  const bool has_failed = primary->has(kFailed) && !primary->marks.is_behind;
  if (kind == HandoverKind::agreed && (has_failed || !primary->is_connected))
    return fail("Master is down or failed, please use CLUSTER FAILOVER FORCE");
  step.end_handover();
  if (kind == HandoverKind::takeover) {
    step.log(Level::notice,
             "This replica takes over the slots of its primary without an election.");
    step.see_epoch(quorum::next(step.state.current_epoch));
    take_over(step.state.current_epoch, step);
    return {};
  }
  step.state.quiet_until = step.real + step.state.settings.quiet_time();  // should it agree
  step.state.handover = {.until = step.real + step.state.settings.handover_timeout,
                         .can_start = kind == HandoverKind::forced};
  ask_for_handover(step);
  return {};
}

void ask_for_handover(Step& step) {
  const Handover& handover = step.state.handover;
  const Node* primary = step.state.my_primary();
  if (primary && handover.until && !handover.offset && !handover.can_start)
    step.send(*primary, step.message(MessageType::handover));
}

void ask_if_quiet(Step& step) {
  State& state = step.state;
  const Node& me = state.self();
  const bool matters = me.is_primary() ? !state.is_acclaimed : state.handover.offset.has_value();
  if (!matters || (me.is_primary() && me.predecessors.empty())) return;
  Node* old = state.find(me.is_primary() ? me.predecessors.front() : me.primary);
  if (old) ping(*old, step);
}

void on_quiet(const Node& sender, Step& step) {
  const Node& me = step.self();
  const bool matters = me.is_primary() ? me.succeeds(sender.id) : me.primary == sender.id;
  const Instant until = sender.answered_at + step.state.settings.quiet_time();
  if (matters) step.state.quiet_until = std::max(step.state.quiet_until, until);
}

const Node* find_heir(const State& state) {
  const auto can = [&](const Node& node) {
    return node.primary == state.id && node.is_working() && node.is_connected &&
           !node.has(kNoFailover) && node.offset > 0;
  };
  for (const NodeId& id : state.data.successors)
    if (const Node* successor = state.find(id); successor && can(*successor)) return successor;
  const Node* best = nullptr;
  for (const auto& [id, node] : state.nodes)
    if (can(node) && (!best || node.offset > best->offset)) best = &node;
  return best;
}

bool offer_handover(Step& step) {
  const Node* best = find_heir(step.state);
  if (!step.self().is_voter() || !best) return false;
  step.log(Level::notice, fmt::format("Asking replica {} to take over.", best->label()));
  step.send(*best, step.message(MessageType::handover));
  return true;
}

void on_handover_request(const Node& sender, Step& step) {
  if (sender.id == step.self().primary) {
    if (step.state.settings.no_failover) return;  // it may not know yet
    Handover& handover = step.state.handover;
    if (sender.marks.is_behind && handover.until && !handover.is_inheritance) return;  // an order
    if (const Result<> started = start_handover(HandoverKind::agreed, step); !started)
      return step.log(Level::warning, started.error().describe());
    handover.is_inheritance = sender.marks.is_behind;
    return;
  }
  if (!step.self().is_primary() || sender.primary != step.state.id) return;
  const bool is_known = step.state.handover.replica == sender.id;
  const Duration pause = pause_length(step.state);
  step.state.handover = {.until = step.real + pause, .replica = sender.id};
  step.out.push_back(PauseWrites{pause + kReserve});
  if (is_known) return;
  step.log(Level::notice,
           fmt::format(
               "Replica {} has requested a manual failover. Writes are paused until it takes over.",
               sender.label()));
}

void on_paused(std::uint64_t offset, Step& step) {
  Handover& handover = step.state.handover;
  if (!handover.until || handover.replica.is_none()) return;
  handover.offset = step.state.behind ? 0 : offset;  // then the replica needs none of our writes
  if (Node* replica = step.state.find(handover.replica)) ping(*replica, step);
}

void on_paused_primary(const Header& header, Step& step) {
  Handover& handover = step.state.handover;
  if (!handover.until || handover.offset || header.sender != step.self().primary) return;
  handover.offset = header.offset;
  ask_if_quiet(step);
  run_handover(step);
}

void run_handover(Step& step) {
  State& state = step.state;
  Handover& handover = state.handover;
  if (!handover.until) return;
  if (step.real >= *handover.until) {
    step.log(Level::warning,
             "The manual failover did not finish in time and is cancelled: " + awaited(state));
    if (state.self().is_primary()) lead_on(step);
    return step.end_handover();
  }
  if (state.self().is_primary()) {
    Node* replica = state.find(handover.replica);
    if (replica && handover.offset) ping(*replica, step);
    return;
  }
  const DataSeen& data = state.data;
  const bool is_in_step = handover.offset && data.is_whole && data.silence < kNeverHeard &&
                          data.primary == state.self().primary && data.offset >= *handover.offset;
  const Node* primary = state.my_primary();
  const bool has_more = handover.offset && primary && primary->marks.is_behind;
  if (handover.can_start || !(is_in_step || has_more)) return;
  step.log(
      Level::notice,
      "This replica has all the writes of its primary, and proceeds with the manual failover.");
  handover.can_start = true;
}

}  // namespace banyan::cluster

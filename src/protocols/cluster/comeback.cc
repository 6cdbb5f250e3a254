#include "protocols/cluster/comeback.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocols/cluster/handover.h"
#include "protocols/cluster/lag_floor.h"
#include "protocols/cluster/links.h"

namespace banyan::cluster {
namespace {

constexpr Duration kOffsetsKnown = quorum::kReplicasKnown;
static_assert(kOffsetsKnown < kComebackMax, "replicas must be heard before the wait ends");
constexpr Duration kOfferPause = 500ms;
constexpr Duration kStuckAfter = 10s, kComplaintPause = 60s;
constexpr Duration kLinkIdle = 1s;  // a link that has brought data since is one of the new process

bool is_working_replica(const Node& node, const State& state) {
  return node.primary == state.id && node.is_working();
}

// The replica is loading, or has just finished and may not have connected yet. The cluster may
// have declared it failed meanwhile.
bool is_coming(const Node& node, const State& state, Instant now) {
  if (node.primary != state.id || !node.loading_at || now - *node.loading_at >= kComebackMax)
    return false;
  return !node.loaded_at || node.answered_at < *node.loaded_at + kOffsetsKnown;
}

// Only this replica may still have the writes that primary-max-lag has promised to keep.
bool is_missed(const Node& node, const State& state) {
  return state.data.lag && node.primary == state.id && !node.has(kNoFailover) &&
         node.answered_at == Instant{} && (state.is_below_own_floor || doubts_own_floor(state));
}

std::string describe_missed(const Node& replica, const State& state) {
  return fmt::format(
      "This primary {} more writes in its restart than primary-max-lag allows, and waits for its "
      "replica {}, which may have them. To give them up, set primary-max-lag to 0 on this node.",
      state.is_below_own_floor ? "has lost" : "may have lost", replica.label());
}

bool may_have_more(const Node& node, const State& state, Instant now) {
  if (is_coming(node, state, now) || is_missed(node, state)) return true;
  return is_working_replica(node, state) &&
         (node.answered_at == Instant{} || node.offset > state.data.offset);
}

std::string describe_wait_for(const Node& replica) {
  return fmt::format(
      "This primary has restarted and waits for its replica {}, which {}may have newer data.",
      replica.label(), replica.loading_at && !replica.loaded_at ? "is loading its files and " : "");
}

// A replica that has not answered since our start may be starting, too, and have the most data.
bool awaits_first_answer(const Step& step) {
  return step.real < step.state.comeback_until &&
         std::ranges::any_of(
             step.state.nodes,
             [&](const auto& each) {
               if (is_coming(each.second, step.state, step.real)) return true;
               return is_working_replica(each.second, step.state) &&
                      each.second.answered_at == Instant{};
             });
}

bool knows_offsets(const Step& step) {
  if (awaits_first_answer(step)) return false;
  const Instant since = step.state.behind->since;
  const std::vector<NodeId>& successors = step.state.data.successors;
  return step.real - since >= kOffsetsKnown ||
         std::ranges::all_of(step.state.nodes, [&](const auto& each) {
           // A former primary reports an offset only after it has heard that we are behind.
           const bool has_claimed =
               successors.empty() ||
               (std::ranges::count(successors, each.first) > 0 && each.second.offset > 0);
           return !is_working_replica(each.second, step.state) ||
                  (each.second.answered_at >= since && has_claimed);
         });
}

// Offsets decide only if the driver could not name the successors. A replica that has only copied
// this node must not lead then while another one has more.
const Node* find_better_replica(const State& state) {
  const Node* heir = find_heir(state);
  if (!state.data.successors.empty())
    return heir && std::ranges::count(state.data.successors, heir->id) > 0 ? heir : nullptr;
  if (!heir || heir->offset > state.data.offset) return heir;
  const bool is_outdone = std::ranges::any_of(state.nodes, [&](const auto& each) {
    return each.second.primary == state.id && each.second.offset > heir->offset;
  });
  return is_outdone ? nullptr : heir;
}

void await_missed(Step& step) {
  State& state = step.state;
  // At first the voters have not had time to tell the floor, which is no reason for a warning.
  if (!state.is_below_own_floor && state.comeback_until - step.real > kComebackMax - kOffsetsKnown)
    return;
  for (auto& [id, node] : state.nodes) {
    if (step.real >= state.comeback_until || !is_missed(node, state)) continue;
    state.comeback_until = step.real + kComebackMax;
    if (step.real < node.load_logged_until) continue;
    node.load_logged_until = step.real + kComplaintPause;
    step.log(Level::warning, describe_missed(node, state));
  }
}

void tell_own_failure(Step& step) {
  Message message = step.message(MessageType::fail);
  message.body = Failure{step.state.id};
  for (const auto& [id, node] : step.state.nodes)
    if (!node.is_ours && !node.has(kHandshake)) step.send(node, message);
}

void give_way(Step& step) {
  Behind& behind = *step.state.behind;
  const Node* heir = find_better_replica(step.state);
  if (step.real - behind.since >= kStuckAfter && step.real >= behind.complains_at) {
    behind.complains_at = step.real + kComplaintPause;
    step.log(Level::warning,
             "This primary has restarted with less data than a replica, and serves no clients. No "
             "replica with these data has taken over. Send CLUSTER FAILOVER to that replica.");
  }
  if (!heir || step.state.handover.until || step.real < behind.offers_at) return;
  behind.offers_at = step.real + kOfferPause;
  if (heir->is_ours) return void(offer_handover(step));
  tell_own_failure(step);
}

}  // namespace

bool waits_for_replicas(const Step& step) {
  const State& state = step.state;
  return step.real < state.comeback_until && state.self().is_voter() &&
         std::ranges::any_of(
             state.nodes,
             [&](const auto& each) { return may_have_more(each.second, state, step.real); });
}

// In quorum mode the voters of the shard decide whose data count.
bool may_be_loading(const Node& node, const State& state, Instant now) {
  return now < state.comeback_until && state.self().is_voter() && !state.settings.stays_in_shard &&
         node.primary == state.id && !node.has(kNoFailover) && !node.loaded_at;
}

void on_load_seen(const LoadSeen& event, Step& step) {
  State& state = step.state;
  Node* node = state.find(event.replica);
  if (!node || !may_be_loading(*node, state, step.real)) return;
  if (!event.is_loading) {
    // Another node may have its former address. Only an answer on the bus proves who is there.
    if (node->answered_at != Instant{}) node->loaded_at = step.real;
    return;
  }
  node->loading_at = step.real;
  state.comeback_until = step.real + kComebackMax;
  if (state.behind) state.behind->complains_at = step.real + kStuckAfter;
  if (step.real < node->load_logged_until) return;
  node->load_logged_until = step.real + kComplaintPause;
  step.log(Level::notice, describe_wait_for(*node));
}

std::string describe_wait(const State& state, Instant now) {
  if (!state.awaits_replicas) return "";
  const Node* awaited = nullptr;
  for (const auto& [id, node] : state.nodes)
    if (awaited ? is_coming(node, state, now) : may_have_more(node, state, now)) awaited = &node;
  if (!awaited) return "";
  return is_missed(*awaited, state) && !is_coming(*awaited, state, now)
             ? describe_missed(*awaited, state)
             : describe_wait_for(*awaited);
}

void run_comeback(Step& step) {
  State& state = step.state;
  if (state.is_ok) state.comeback_until = {};
  await_missed(step);
  state.awaits_replicas = waits_for_replicas(step);
  if (state.awaits_replicas)
    for (auto& [id, node] : state.nodes)
      if (may_have_more(node, state, step.real)) beat(node, step);
  step.self().marks.is_behind = state.data.is_behind && step.self().is_voter();
  if (!step.self().marks.is_behind) return state.behind.reset();
  if (!state.behind) {
    state.behind = Behind{.since = step.real};
    for (auto& [id, node] : state.nodes)
      if (node.is_voter() || node.primary == state.id) ping(node, step);
  }
  if (knows_offsets(step)) return give_way(step);
  for (auto& [id, node] : state.nodes)
    if (is_working_replica(node, state)) beat(node, step);
}

void on_comeback_marks(const Node& sender, Step& step) {
  const State& state = step.state;
  if (sender.marks.has_restarted && sender.id == state.fed_by && sender.is_primary() &&
      sender.offset < state.data.offset && state.data.silence > kLinkIdle)
    step.out.push_back(Reconnect{});
}

bool is_primary_confirmed(const State& state, Instant since) {
  const Node* primary = state.find(state.self().primary);
  return primary != nullptr && primary->answered_at > since && primary->is_working() &&
         primary->is_primary() && !primary->marks.is_behind && !primary->marks.has_restarted;
}

// Its last writes may never have counted, so its offset cannot be compared with those of the other
// replicas. It reports just enough to outdo the primary, which lets any true copy go first.
void judge_own_data(State& state) {
  DataSeen& data = state.data;
  const Node* primary = state.my_primary();
  data.is_whole = data.has_claim && primary && primary->marks.is_behind;
  data.offset = data.is_whole ? std::min(data.offset, primary->offset + 1) : 0;
  if (data.is_whole) data.silence = kNeverHeard;
}

}  // namespace banyan::cluster

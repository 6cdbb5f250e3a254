// The voter's side of an election.
#include <fmt/format.h>

#include <algorithm>

#include "protocols/cluster/claims.h"
#include "protocols/cluster/election.h"
#include "protocols/cluster/failures.h"
#include "protocols/cluster/fence.h"
#include "protocols/cluster/lag_floor.h"

namespace banyan::cluster {
namespace {

constexpr Duration kRevote = 1s;  // a winner has told all nodes by then

// How long the candidate, a Banyan or Redis server, still counts a vote.
Duration patience(const State& state) {
  return std::clamp<Duration>(2 * state.settings.node_timeout, 2s, 8s);
}

// Whether the primary may be replaced although it has not failed.
bool is_dispensable(const Node& primary, bool is_early) {
  return primary.marks.is_behind || (is_early && primary.vanishing.has_vanished());
}

// A replica may notice the failure of its primary just before we do.
bool is_premature(const Node& primary, const Header& header, const Step& step) {
  if (is_dispensable(primary, header.marks.is_deputy)) return false;
  return (header.message_flags & kForced) == 0 &&
         (!primary.has(kFailed) || is_in_touch(primary, step));
}

// The reason why this candidate gets no vote, or nullptr.
const char* refusal(const Node& candidate, const Header& header, Step& step) {
  const State& state = step.state;
  const Node* primary = state.find(candidate.primary);
  if (header.current_epoch < state.current_epoch) return "its epoch is outdated";
  if (!state.votes_above || header.current_epoch <= *state.votes_above)
    return "the primary that this node replaced may have voted in that epoch";
  if (candidate.is_primary() || !primary) return "it is not a replica of a known primary";
  if (is_premature(*primary, header, step)) return "its primary has not failed";
  const bool is_automatic = (header.message_flags & kForced) == 0 || header.marks.inherits;
  if (is_automatic && is_below_floor(header.offset, *primary, state))
    return "it lacks more writes than primary-max-lag allows. If the other nodes of its shard are "
           "permanently lost, send it CLUSTER FAILOVER FORCE, which gives up those writes";
  if (is_automatic && (header.message_flags & kMayLag) != 0 && !knows_floor(*primary, state))
    return "another node of its shard may have more writes, and this node has restarted and does "
           "not know which of them primary-max-lag protects. Start the other nodes of that shard. "
           "If they are permanently lost, send it CLUSTER FAILOVER FORCE, which gives up those "
           "writes";
  if (!primary->voted_for.is_none() && primary->voted_for != candidate.id &&
      step.now - primary->voted_at < kRevote)
    return "this node has just voted for another replica of the same primary";
  return nullptr;
}

// Finds an owner of slots that the candidate wants and that is newer than the candidate knows.
Node* find_newer_owner(const Node& candidate, const Header& header, State& state) {
  for (auto& [id, node] : state.nodes) {
    if (id == candidate.primary || id == candidate.id) continue;
    const bool is_newer =
        node.config_epoch > header.config_epoch || node.succeeds(candidate.primary);
    if (!is_newer || node.slots.empty()) continue;
    bool is_disputed = false;
    header.slots.for_each([&](Slot slot) { is_disputed |= node.slots.has(slot); });
    if (is_disputed) return &node;
  }
  return nullptr;
}

// The primary has gained slots that the candidate does not know. If it were elected now, they would
// lose their owner.
bool lacks_slots(const Node& primary, const Header& header) {
  bool lacks = false;
  primary.slots.for_each(
      [&](Slot slot) { lacks |= !primary.released.has(slot) && !header.slots.has(slot); });
  return lacks;
}

void log_refusal(const Node& candidate, const Header& header, const char* why, Step& step) {
  step.log(Level::warning, fmt::format("Refused to vote for {} in epoch {}: {}", candidate.label(),
                                       number(header.current_epoch), why));
}

// False if the answer may change soon.
bool judge_request(const Node& candidate, const Header& header, Step& step) {
  State& state = step.state;
  const char* why = refusal(candidate, header, step);
  Node* primary = state.find(candidate.primary);
  if (why && primary && is_premature(*primary, header, step)) return false;
  if (!why) {
    if (const Node* owner = find_newer_owner(candidate, header, state)) {
      why = "its slots have a newer owner";
      send_update(candidate, *owner, step);
    }
  }
  if (!why && lacks_slots(*primary, header)) {
    why = "it does not know all the slots of its primary";
    send_update(candidate, *primary, step);
  }
  if (!why && !state.ballot.cast({header.current_epoch, candidate.id.str()}))
    why = "this node has already voted in that epoch";
  if (why) {
    log_refusal(candidate, header, why, step);
    return true;
  }
  primary->voted_for = candidate.id;
  primary->voted_at = step.now;
  const bool is_forced = (header.message_flags & kForced) != 0;
  state.pending_votes.push_back({state.promises.make(), header.current_epoch, candidate.id,
                                 is_forced, header.marks.is_deputy});
  return true;
}

}  // namespace

void on_vote_request(Node& candidate, const Header& header, Step& step) {
  State& state = step.state;
  if (!state.self().is_voter()) return;
  std::erase_if(state.vote_requests,
                [&](const VoteRequest& request) { return request.candidate == candidate.id; });
  if (judge_request(candidate, header, step)) return;
  state.vote_requests.push_back({candidate.id, header, step.real + patience(state)});
}

void judge_requests(Step& step) {
  std::erase_if(step.state.vote_requests, [&](const VoteRequest& request) {
    Node* candidate = step.state.find(request.candidate);
    if (!candidate || judge_request(*candidate, request.header, step)) return true;
    if (step.real < request.until) return false;
    log_refusal(*candidate, request.header, refusal(*candidate, request.header, step), step);
    return true;
  });
}

void tell_votes(Step& step) {
  std::erase_if(step.state.pending_votes, [&](const PendingVote& vote) {
    if (!step.state.promises.kept(vote.promise)) return false;
    const Node* candidate = step.state.find(vote.candidate);
    if (!candidate) return true;
    // While the disk was busy, another replica may have got our vote, or the primary may have come
    // back and been confirmed.
    Node* primary = step.state.find(candidate->primary);
    if (!primary || primary->voted_for != vote.candidate) return true;
    if (is_in_touch(*primary, step) && !vote.is_forced && !is_dispensable(*primary, vote.is_early))
      return true;
    if (vote.is_early) primary->disowned_until = step.real + kDisowning;
    primary->voted_at = step.now;
    Message message = step.message(MessageType::vote);
    message.header.current_epoch = vote.epoch;  // ours may have grown since
    step.send(*candidate, std::move(message));
    step.log(Level::notice, fmt::format("Voted for replica {} to become a primary in epoch {}.",
                                        candidate->label(), number(vote.epoch)));
    return true;
  });
}

}  // namespace banyan::cluster

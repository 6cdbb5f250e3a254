// The steps for a cluster whose members are settled. The dashboard's plan says how a replica is
// promoted.
#include "base/amounts.h"
#include "deploy/cluster_view.h"
#include "deploy/health.h"
#include "deploy/losses.h"
#include "deploy/slot_moves.h"
#include "operations/plan.h"

namespace banyan::deploy {
namespace {

NextStep wait_for_exports(const View& view) {
  for (const Seen& source : view.members) {
    if (const Export* const failed = recently_failed_export(source))
      return make_step(Step::Kind::wait,
                       "Moving slots from {} has failed, and will be repeated: {}", source.name,
                       failed->message);
    for (const Export& each : source.exports)
      if (each.state != "success" && each.state != "failed" && each.state != "cancelled")
        return make_step(Step::Kind::wait, "Waiting for {} to send its slots ({} %).", source.name,
                         each.keys > 0 ? each.keys_sent * 10 / each.keys * 10 : 0);
  }
  return std::nullopt;
}

// No slot moves unless all the moves that are left have room.
NextStep move_slots(const View& view) {
  const std::vector<Move> moves = moves_of(view);
  if (moves.empty() && has_wanted_owners(view)) return std::nullopt;
  if (moves.empty()) return Step{Step::Kind::wait, "Waiting for each shard to have one primary."};
  if (NextStep step = refuse_losses(view, losses_of_moves(view, false))) return step;
  const auto& [source, target, slots] = moves.front();
  Step step = sending(
      fmt::format("Moving {} from {} to {}.", counted(operations::count_slots(slots), "slot"),
                  source->name, target->name),
      {call_for(moves.front())});
  step.squeezed = target;
  return step;
}

// All members are up here, so a node with another id is a ghost as soon as its link is down.
NextStep forget_cluster_ghosts(const View& view) {
  for (const Seen* member : members_where(view, &Seen::is_wanted))
    for (const operations::ClusterNode& node : member->known) {
      if (node.is_joining || member_by_id(view, node.id) != nullptr) continue;
      if (node.is_connected && !node.has_failed)
        return make_step(Step::Kind::wait,
                         "Waiting for the node at {} to stop. It is in the cluster but not in the "
                         "description, and it does not answer as a member.",
                         node.address);
      return forgetting_of(view, node.id);
    }
  return std::nullopt;
}

std::ptrdiff_t count_primaries_on(const View& view, const std::string& machine) {
  return std::ssize(members_where(
      view, [&](const Seen& member) { return owns_slots(member) && member.machine == machine; }));
}

// Returns the wanted replica on the machine with the fewest primaries, or null.
const Seen* successor_of(const View& view, const Seen& primary) {
  std::vector<const Seen*> replicas = replicas_of(view, primary);
  std::erase_if(replicas, [](const Seen* replica) { return !replica->is_wanted; });
  if (replicas.empty()) return nullptr;
  return std::ranges::min(replicas, {}, [&](const Seen* replica) {
    return count_primaries_on(view, replica->machine);
  });
}

NextStep hand_over_shard(const View& view, const Seen& primary) {
  const Seen* const successor = successor_of(view, primary);
  if (successor == nullptr) return std::nullopt;
  const Result<operations::Plan> plan =
      operations::plan_promotion(survey_of(view), surveyed_address(view, *successor));
  if (!plan)
    return make_step(Step::Kind::wait, "Waiting to hand over the primary role: {}.",
                     plan.error().describe());
  return sending(fmt::format("Handing the role of {} over to {}.", primary.name, successor->name),
                 {{successor->reach, {plan->steps[0].orders[0].words}}});
}

// If the new owner of slots has failed before it has saved their keys, the source writes them to a
// file. On plain machines that file outlives its server, but the operator deletes the volume.
bool would_lose_rescued_keys(const View& view, const Seen& leaver) {
  return view.description.machines.empty() && !view.description.allows_eviction &&
         !is_in_wanted_shard(view, leaver) && leaver.facts.dropped_file.contains("-slots-");
}

NextStep wait_for_saves(const View& view) {
  for (const Seen* member : members_where(view, &Seen::is_up))
    if (const std::string why =
            operations::awaited_save(member->name, member->facts, !member->is_wanted);
        !why.empty())
      return make_step(Step::Kind::wait, "Waiting to remove servers: {}.", why);
  for (const Seen* member : members_where(view, &Seen::is_up))
    if (would_lose_rescued_keys(view, *member))
      return make_step(Step::Kind::blocked,
                       "{} has moved keys in {} that their new owner may lack. Restore the missing "
                       "ones and delete that file, or give it up with {}.",
                       member->name, member->facts.dropped_file, consent_of(view));
  return std::nullopt;
}

// The last leaver goes first, because a StatefulSet can only shrink from its end. A shard that
// stays must forget each voter before it loses the next one.
NextStep reshape_cluster(const View& view) {
  if (NextStep step = wait_for_exports(view)) return step;
  if (NextStep step = move_slots(view)) return step;
  const auto leavers = members_where(view, [](const Seen& member) { return !member.is_wanted; });
  if (NextStep step = leavers.empty() ? std::nullopt : wait_for_saves(view)) return step;
  for (auto leaver = leavers.rbegin(); leaver != leavers.rend(); ++leaver)
    if (!is_in_wanted_shard(view, **leaver)) return removal_of(**leaver);
  // The id of a leaver that does not answer is unknown, so it would be mistaken for a ghost.
  if (!leavers.empty() && !leavers.back()->is_up()) return removal_of(*leavers.back());
  if (std::ranges::all_of(leavers, &Seen::is_up))
    if (NextStep step = forget_cluster_ghosts(view)) return step;
  if (leavers.empty()) return std::nullopt;
  if (owns_slots(*leavers.back())) return hand_over_shard(view, *leavers.back());
  return removal_of(*leavers.back());
}

// The primaries hold the elections, so a machine that has most of them must not fail. A primary
// that was requested stays, because the request would otherwise be carried out again and again.
NextStep spread_primaries(const View& view) {
  for (const Seen* primary : members_where(view, owns_slots))
    if (const Seen* const successor = successor_of(view, *primary);
        successor != nullptr && primary->name != view.description.requests.switchover &&
        count_primaries_on(view, primary->machine) >
            count_primaries_on(view, successor->machine) + 1)
      return hand_over_shard(view, *primary);
  return std::nullopt;
}

bool has_joined_cluster(const View&, const Seen& member) {
  return member.known.size() > 1 || !member.self.slots.empty();
}

}  // namespace

Step forgetting_of(const View& view, const std::string& id) {
  std::vector<Wire::Call> calls;
  for (const Seen* each : members_where(view, &Seen::is_up))
    if (node_at(*each, id) != nullptr && each->self.primary_id != id)
      calls.push_back({each->reach, {{"CLUSTER", "FORGET", id}}});
  return sending(fmt::format("Forgetting the node {}.", id), std::move(calls));
}

Mode cluster_mode() {
  return {join_cluster, reshape_cluster, hand_over_shard, spread_primaries, has_joined_cluster};
}

}  // namespace banyan::deploy

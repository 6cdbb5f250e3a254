// The steps for a group with Sentinels.
#include <fmt/ranges.h>

#include <algorithm>

#include "deploy/health.h"
#include "deploy/shape.h"
#include "operations/plan.h"

namespace banyan::deploy {
namespace {

using operations::Watched;

bool is_watching(const Seen& member) { return member.watch() != nullptr; }

const Seen* member_by_address(const View& view, const std::string& address) {
  return first_where(view, [&](const Seen& member) { return member.address() == address; });
}

std::optional<Watched> entry_for(const Seen& sentinel, const Seen& member) {
  if (is_watching(sentinel))
    for (Watched& each : sentinel.watch()->all())
      if (each.address == member.address()) return std::move(each);
  return std::nullopt;
}

bool has_joined_group(const View& view, const Seen& member) {
  if (member.is_sentinel) return is_watching(member);
  return first_where(view, [&](const Seen& its) { return entry_for(its, member).has_value(); });
}

// Returns the primary if the Sentinels agree on it and none is replacing it, and null otherwise.
const Seen* agreed_primary(const View& view) {
  std::set<std::string> named;
  for (const Seen* sentinel : members_where(view, is_watching)) {
    const Watched& primary = sentinel->watch()->primary;
    named.insert(primary.flags.contains("failover_in_progress") ? "" : primary.address);
  }
  const Seen* const primary = named.size() == 1 ? member_by_address(view, *named.begin()) : nullptr;
  return primary != nullptr && primary->leads() ? primary : nullptr;
}

Step watching_of(const View& view, const Seen& sentinel, const Seen& primary) {
  return sending(fmt::format("Making {} monitor {}.", sentinel.name, primary.name),
                 {{sentinel.reach,
                   {{"SENTINEL", "MONITOR", view.description.group_name, primary.host,
                     std::to_string(primary.port), std::to_string(kSentinels / 2 + 1)}}}});
}

// No Sentinel knows the group: it is new, or they have all lost their files.
Step name_first_primary(const View& view) {
  if (NextStep step = wait_for_absent(view)) return *step;
  if (const Seen* other =
          first_where(view, [](const Seen& its) { return !its.facts.watched.empty(); }))
    return make_step(Step::Kind::blocked,
                     "{} watches the group {}. Give that name as 'groupName', in place of {}.",
                     other->name, other->facts.watched.front(), view.description.group_name);
  if (const Seen* loading = first_where(view, [](const Seen& its) { return its.facts.is_loading; }))
    return make_step(Step::Kind::wait, "Waiting for {} to load its data.", loading->name);
  const bool has_quorum = view.description.has_quorum;
  std::vector<const Seen*> candidates = members_where(view, [&](const Seen& member) {
    return has_quorum ? member.serves_writes()
                      : member.leads() && (member.facts.keys > 0 || !member.facts.replicas.empty());
  });
  if (candidates.size() > 1 && !has_quorum)
    return make_step(Step::Kind::blocked,
                     "Both {} and {} are primaries with data, and no Sentinel knows which is the "
                     "right one. Send REPLICAOF to the one whose data may be replaced.",
                     candidates[0]->name, candidates[1]->name);
  const Seen* const copy = first_where(view, [](const Seen& its) { return its.facts.keys > 0; });
  if (candidates.empty() && !has_quorum && copy != nullptr)
    return make_step(Step::Kind::blocked,
                     "Only replicas have data, and no Sentinel knows the group. Send REPLICAOF NO "
                     "ONE to the best of them, such as {}.",
                     copy->name);
  if (candidates.empty() && !has_quorum) candidates = members_where(view, &Seen::leads);
  if (candidates.empty()) return {Step::Kind::wait, "Waiting for the servers to elect a primary."};
  return watching_of(view, *first_where(view, &Seen::is_sentinel), *candidates.front());
}

// The Sentinels correct the role of every server that they know, so only the others get an order.
// A primary that refuses writes may be waiting for a replica, but it may also have been replaced,
// so it gets only servers that have nothing to lose.
NextStep attach_replicas(const View& view, const Seen& primary) {
  for (const Seen& member : view.members) {
    if (!member.is_wanted || !member.is_up() || member.is_sentinel || member.facts.is_loading ||
        has_joined_group(view, member) || member.facts.primary == primary.address() ||
        (!primary.serves_writes() && member.facts.keys > 0))
      continue;
    if (member.leads() && member.facts.keys > 0)
      return make_step(Step::Kind::blocked,
                       "{} has keys of its own, which joining would delete. Stop it, empty its "
                       "data directory, and start it again.",
                       member.name);
    return sending(
        fmt::format("Making {} a replica of {}.", member.name, primary.name),
        {{member.reach,
          {{"REPLICAOF", primary.host, std::to_string(primary.port)}, {"CONFIG", "REWRITE"}}}});
  }
  return std::nullopt;
}

// A Sentinel promotes only a replica whose present process it has seen in step.
NextStep wait_for_sentinel(const View& view, const Seen& sentinel, const Seen& primary) {
  for (const Seen& member : view.members) {
    if (!member.is_wanted || &member == &sentinel) continue;
    const Bytes flags = member.is_sentinel ? "sentinel" : &member == &primary ? "master" : "slave";
    const std::optional<Watched> entry = entry_for(sentinel, member);
    if (const auto* const error = sentinel.facts.link_error(member.address());
        error != nullptr && entry && entry->flags != flags)
      return make_step(Step::Kind::wait, "Waiting for {} to reach {}: {}", sentinel.name,
                       member.name, error->text);
    if (!entry || entry->flags != flags ||
        (!member.is_sentinel && entry->run_id != member.facts.run_id) ||
        (flags == "slave" && !entry->is_linked))
      return make_step(Step::Kind::wait, "Waiting for {} to find {}.", sentinel.name, member.name);
  }
  return std::nullopt;
}

// A reset Sentinel knows no others for a moment. The group is not settled until a wanted one has
// found them, so the next one is not reset before that. Leavers forget too, because the primary
// needs a majority of the highest number of Sentinels that any of them reports.
NextStep forget_group_ghosts(const View& view) {
  for (const Seen* sentinel : members_where(view, is_watching))
    for (const bool are_sentinels : {false, true})
      for (const Watched& each :
           are_sentinels ? sentinel->watch()->sentinels : sentinel->watch()->replicas)
        if ((sentinel->is_wanted || are_sentinels) &&
            member_by_address(view, each.address) == nullptr &&
            (each.is_down || each.flags.contains("disconnected")))
          return sending(fmt::format("Making {} forget {}.", sentinel->name, each.address),
                         {{sentinel->reach, {{"SENTINEL", "RESET", view.description.group_name}}}});
  return std::nullopt;
}

NextStep wait_for_group(const View& view, const Seen& primary) {
  if (NextStep step = wait_for_absent(view)) return step;
  for (const Seen& member : view.members) {
    if (!member.is_wanted || member.is_sentinel) continue;
    if (NextStep step = &member == &primary ? NextStep() : wait_for_copy(member, primary))
      return step;
    if (&member != &primary && member.facts.primary != primary.address())
      return make_step(Step::Kind::wait, "Waiting for {} to follow {}.", member.name, primary.name);
    if (std::ranges::count(words_in(primary.facts.voters), member.address()) > 0 &&
        !member.facts.is_complete)
      return make_step(Step::Kind::wait, "Waiting for {} to count as a voter.", member.name);
  }
  for (const Seen& member : view.members)
    if (NextStep step = member.is_wanted && member.is_sentinel
                            ? wait_for_sentinel(view, member, primary)
                            : NextStep())
      return step;
  // Ghosts among the Sentinels may be why the primary has no lease.
  const NextStep waiting = wait_for_writes(primary);
  return waiting ? forget_group_ghosts(view).value_or(*waiting) : waiting;
}

// The voters say who leads. Sentinels that are too few for a failover cannot follow them, and would
// mislead the new ones, so they begin again with these.
NextStep drop_outvoted_sentinels(const View& view) {
  const Seen* const leader = first_where(view, &Seen::serves_writes);
  const std::vector<const Seen*> watching = members_where(view, is_watching);
  if (!view.description.has_quorum || leader == nullptr || wait_for_absent(view) ||
      std::ssize(watching) > kSentinels / 2 ||
      watching.front()->watch()->primary.address == leader->address())
    return std::nullopt;
  return sending(
      fmt::format("Making {} forget its former primary.", watching.front()->name),
      {{watching.front()->reach, {{"SENTINEL", "REMOVE", view.description.group_name}}}});
}

NextStep join_group(const View& view) {
  if (first_where(view, is_watching) == nullptr) return name_first_primary(view);
  if (NextStep step = drop_outvoted_sentinels(view)) return step;
  const Seen* const primary = agreed_primary(view);
  if (primary == nullptr)
    return wait_for_absent(view).value_or(
        Step{Step::Kind::wait, "Waiting for the Sentinels to agree on a primary."});
  // An unreachable Sentinel may know of a later primary, and a newly configured Sentinel would help
  // to outvote it. Voters need no Sentinel to elect a primary, so that is waited for.
  const bool are_all_here = first_where(view, [](const Seen& member) {
                              return member.is_sentinel && member.is_wanted && !member.is_up();
                            }) == nullptr;
  if (const Seen* idle = first_where(view,
                                     [](const Seen& member) {
                                       return member.is_sentinel && member.is_wanted &&
                                              member.is_up() && !is_watching(member);
                                     });
      idle != nullptr &&
      ((are_all_here && !view.description.has_quorum) || primary->serves_writes()))
    return watching_of(view, *idle, *primary);
  if (NextStep step = attach_replicas(view, *primary)) return step;
  return wait_for_group(view, *primary);
}

NextStep hand_over_group(const View& view, const Seen& primary) {
  const Seen& sentinel =
      *first_where(view, [](const Seen& member) { return member.is_sentinel && member.is_wanted; });
  const Seen* const replica =
      first_where(view, [](const Seen& its) { return its.is_wanted && its.facts.is_replica; });
  if (replica == nullptr) return std::nullopt;
  const Result<operations::Plan> plan =
      operations::plan_promotion(survey_of(view), surveyed_address(view, *replica));
  if (!plan)
    return make_step(Step::Kind::wait, "Waiting to hand over the primary role: {}.",
                     plan.error().describe());
  return sending(fmt::format("Handing the role of {} over to a replica.", primary.name),
                 {{sentinel.reach, {plan->steps[0].orders[0].words}}});
}

// The primary accepts a list that differs by one voter.
Step voters_of(const View& view, const Seen& primary, const std::vector<std::string>& voters,
               std::string text) {
  std::vector<Wire::Call> calls = {
      {primary.reach,
       {{"CONFIG", "SET", "repl-voters", fmt::format("{}", fmt::join(voters, " "))}}}};
  for (const Seen& member : view.members)
    if (member.is_wanted && !member.is_sentinel)
      calls.push_back({member.reach, {{"CONFIG", "REWRITE"}}});
  return sending(std::move(text), std::move(calls));
}

NextStep change_voters(const View& view, const Seen& primary) {
  if (!view.description.has_quorum) return std::nullopt;
  std::vector<std::string> voters = words_in(primary.facts.voters);
  for (const Seen& member : view.members) {
    if (!member.is_wanted || member.is_sentinel) continue;
    if (std::ranges::count(voters, member.address()) == 0) {
      voters.push_back(member.address());
      return voters_of(view, primary, voters, fmt::format("Making {} a voter.", member.name));
    }
  }
  for (const std::string& voter : std::vector(voters)) {
    const Seen* const member = member_by_address(view, voter);
    if (member != nullptr && (member->is_wanted || member == &primary)) continue;
    std::erase(voters, voter);
    return voters_of(view, primary, voters, fmt::format("Removing {} from the voters.", voter));
  }
  return std::nullopt;
}

// Leases and elections need a majority of all the Sentinels that any of them knows of.
NextStep wait_for_majority(const View& view, const Seen& leaver) {
  const auto others =
      members_where(view, [&](const Seen& its) { return is_watching(its) && &its != &leaver; });
  for (const Seen* sentinel : members_where(view, is_watching))
    if (others.size() <= (sentinel->watch()->sentinels.size() + 1) / 2)
      return make_step(Step::Kind::wait,
                       "Waiting to remove {} until {} counts fewer Sentinels, because the others "
                       "would be no majority.",
                       leaver.name, sentinel->name);
  return std::nullopt;
}

NextStep reshape_group(const View& view) {
  const Seen& primary = *agreed_primary(view);
  if (NextStep step = change_voters(view, primary)) return step;
  if (NextStep step = forget_group_ghosts(view)) return step;
  const auto leavers = members_where(view, [](const Seen& member) { return !member.is_wanted; });
  if (leavers.empty()) return std::nullopt;
  // The last one goes first, because a StatefulSet can only shrink from its end.
  if (leavers.back() == &primary) return hand_over_group(view, primary);
  if (NextStep step =
          is_watching(*leavers.back()) ? wait_for_majority(view, *leavers.back()) : NextStep())
    return step;
  return removal_of(*leavers.back());
}

}  // namespace

Mode group_mode() {
  return {join_group, reshape_group, hand_over_group, [](const View&) { return NextStep(); },
          has_joined_group};
}

}  // namespace banyan::deploy

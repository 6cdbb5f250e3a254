#include "deploy/health.h"

#include "deploy/cluster_view.h"

namespace banyan::deploy {
namespace {

std::vector<const Seen*> serving_primaries(const View& view) {
  return members_where(view, [&](const Seen& member) {
    return member.serves_writes() &&
           (view.description.is_cluster
                ? owns_slots(member)
                : group_mode().has_joined(view, member) || !member.facts.replicas.empty());
  });
}

std::string why_not_serving(const View& view, const std::vector<const Seen*>& primaries) {
  int slots = 0;
  for (const Seen* primary : primaries) slots += dashboard::count_slots(primary->self.slots);
  if (view.description.is_cluster && slots < kClusterSlots)
    return "Some slots have no primary that takes writes.";
  return primaries.empty() ? "No primary takes writes." : "";
}

// Returns what would be missing after the loss of this machine, or an empty text.
std::string missing_without(const View& view, const std::vector<const Seen*>& primaries,
                            const std::string& machine) {
  const auto count_left = [&](auto holds) {
    return members_where(view,
                         [&](const Seen& member) {
                           return member.is_up() && member.machine != machine && holds(member);
                         })
        .size();
  };
  for (const Seen* primary : primaries) {
    const std::vector<std::string> voters = words_in(primary->facts.voters);
    const std::size_t copies = count_left([&](const Seen& member) {
      return !member.is_sentinel && member.shard == primary->shard &&
             (&member == primary || !wait_for_copy(member, *primary)) &&
             (voters.empty() || std::ranges::count(voters, member.facts.voter) > 0);
    });
    if (copies <= voters.size() / 2)
      return fmt::format(
          "too few copies of {} would be left",
          view.description.is_cluster ? fmt::format("shard {}", primary->shard) : "the data");
  }
  if (!view.description.is_cluster)
    return count_left([](const Seen& its) { return !its.watching.empty(); }) <= kSentinels / 2
               ? "too few Sentinels would be left"
               : "";
  if (!view.description.has_quorum && count_left(owns_slots) <= primaries.size() / 2)
    return "too few primaries would be left for an election";
  return "";
}

std::string why_not_backed_up(const std::vector<const Seen*>& primaries) {
  for (const Seen* primary : primaries) {
    if (!primary->facts.backup) return "No backup has been reported yet.";
    if (!primary->facts.backup->warnings().empty()) return "A backup or its log is overdue.";
  }
  return primaries.empty() ? "No primary reports on the backups." : "";
}

}  // namespace

Health health_of(const View& view) {
  const std::vector<const Seen*> primaries = serving_primaries(view);
  Health health{.not_serving = why_not_serving(view, primaries),
                .not_backed_up = why_not_backed_up(primaries)};
  health.not_redundant = health.not_serving;
  for (const Seen* member : members_where(view, &Seen::is_up))
    if (const std::string missing = missing_without(view, primaries, member->machine);
        health.not_redundant.empty() && !missing.empty())
      health.not_redundant = fmt::format("If {} failed, {}.", member->machine, missing);
  return health;
}

}  // namespace banyan::deploy

#include "protocols/sentinel/selection.h"

#include <algorithm>
#include <tuple>

#include "protocols/sentinel/identity.h"
#include "protocols/sentinel/lag_floor.h"
#include "protocols/sentinel/loading.h"

namespace banyan::sentinel {
namespace {

using quorum::Relation;
using quorum::Tenure;

constexpr int kPingsMissedMax = 5;
constexpr int kLinkDownFactor = 10;
constexpr Duration kFreshInfoMax = 3s;

// How long ago a replica may have lost its link to the primary. We do not know how long the primary
// has been down if we never saw it alive, or if it came back as a replica or without its data. Then
// the replica with the most recent link sets the limit.
Duration link_down_max(const Group& group, const Step& step) {
  const Duration base = kLinkDownFactor * group.settings.down_after;
  const Peer& primary = group.primary;
  if (!primary.down_since) return base;
  const Duration known = base + (step.now - *primary.down_since);
  if (primary.info && !primary.info->is_replica && !primary.is_behind && !is_unfit(primary) &&
      !primary.info->is_asking)
    return known;
  Duration least = Duration::max();
  for (const Peer& replica : group.replicas)
    if (replica.info && replica.info->is_replica) least = std::min(least, replica.info->link_down);
  return least == Duration::max() ? known : std::max(known, base + least);
}

bool holds_data(const Info& info) {
  if (info.has_only_loaded) return info.has_keys || info.offset > 1;
  return info.is_link_up || info.link_down > 0s || info.offset > 1;
}

// A restore gives a server no rank unless it is at the primary's address.
bool is_promoted_by_hand(const Info& info) {
  return info.tenure == Tenure::ordered && !info.is_restored;
}

bool has_restarted(const Info& info) {
  return info.has_only_loaded || info.is_restored ||
         (!info.history.is_guess &&
          (info.tenure == Tenure::restarted || info.tenure == Tenure::blank));
}

// Only SENTINEL FAILOVER with an option passes over a replica that is loading. The plain command
// passes over a primary that is, since it is the order to replace that server.
bool must_wait_for_load(const Group& group, const Info& info, const Step& step) {
  const Order& order = group.failover.order;
  if (!has_restarted(info) || info.is_voter || (order.is_forced && !order.is_plain)) return false;
  return (group.failover.state != Failover::State::none && !order.is_forced &&
          is_awaited(group.primary, step.now)) ||
         std::ranges::any_of(group.replicas,
                             [&](const Peer& other) { return is_awaited(other, step.now); });
}

// The files of a member may be of any age, and a primary that has stopped together with it may be
// back soon with newer ones. Voters compare their data themselves.
bool must_wait_for_others(const Group& group, const Peer& member, const Step& step) {
  const Peer& primary = group.primary;
  const Info& info = *member.info;
  if (!has_restarted(info) || info.is_voter || group.failover.order.is_forced ||
      !primary.down_since)
    return false;
  const bool has_spoken =
      primary.info && (is_unfit(primary) || primary.is_behind || primary.info->is_replica);
  return !has_spoken && (step.now - *primary.down_since < group.settings.failover_timeout ||
                         step.now - member.met_at < kFreshInfoMax);
}

// The primary sends this replica nothing, because it cannot hold the data. Only a person can prefer
// it to waiting for a primary that is down.
bool is_locked_out(const Group& group, const Peer& replica) {
  const Peer& primary = group.primary;
  if (!primary.info || (group.failover.order.is_forced && primary.is_down())) return false;
  return std::ranges::count(primary.info->refused_replicas, replica.address) != 0;
}

bool is_suitable(const Group& group, const Peer& replica, Duration link_down, const Step& step) {
  const Periods& periods = step.self.periods;
  if (replica.is_down() || !replica.commands.is_up() || !replica.info ||
      replica.identity != Peer::Identity::member || replica.is_same_process(group.primary))
    return false;
  // A server that is loading refuses the order, and may do so for minutes.
  if (replica.info->is_loading || must_wait_for_load(group, *replica.info, step)) return false;
  if (has_joined_other_group(group, replica) || must_wait_for_others(group, replica, step))
    return false;
  if (is_locked_out(group, replica)) return false;
  if (step.now - replica.commands.alive_at() > kPingsMissedMax * periods.ping) return false;
  const Duration info_age =
      group.primary.is_down() ? 5 * std::min<Duration>(periods.info, 1s) : 3 * periods.info;
  return step.now - replica.info_at <= info_age && replica.info->priority != 0 &&
         (replica.info->link_down <= link_down || outdoes(replica, group.primary)) &&
         holds_data(*replica.info);
}

bool shares_history(const Group& group, const Peer& replica) {
  const Bytes id = served_history(group.primary).id();
  return id.empty() ? !group.settings.has_strict_history : replica.info->replid == id;
}

// Voters compare their data themselves, and a guess is no reason to leave a group without a
// primary.
bool may_succeed(const Group& group, const Peer& replica) {
  const Peer& primary = group.primary;
  const Info& info = *replica.info;
  if (group.failover.order.is_forced || info.is_voter || is_promoted_by_hand(info)) return true;
  if (outdoes(replica, primary)) return true;
  if (is_unfit(primary) && primary.identity != Peer::Identity::stranger)
    return primary.info->history.is_guess && info.replid != primary.info->replid;
  const quorum::History& served = served_history(primary);
  if (served.is_guess || info.history.is_guess) return true;
  const Relation relation = quorum::compare(info.history, served);
  // With leases, a failover goes on although the primary is back, and must not prefer a replica
  // that lacks its writes. At other times, such a replica has only answered INFO before the
  // primary.
  const bool is_unordered =
      group.failover.state != Failover::State::none && !group.failover.order.is_coordinated;
  if (relation == Relation::contained && !primary.is_down() && is_unordered) return false;
  return info.history.has_followed(served.id()) || quorum::has_all_of(info.history, served) ||
         (relation == Relation::contained && !has_restarted(info));
}

// A handover loses nothing, and a person may accept the loss.
bool loses_too_much(const Group& group, const Peer& replica) {
  const Order& order = group.failover.order;
  return !order.is_coordinated && !(order.is_forced && !order.is_plain) &&
         !is_promoted_by_hand(*replica.info) && is_below_floor(group, replica);
}

// Among replicas that have followed the primary to its end, the priority decides, as in Redis.
bool has_less(const Group& group, const Peer& replica, const Peer& other) {
  const auto has_followed = [&](const Peer& each) {
    return shares_history(group, each) && !each.info->has_only_loaded && !is_unfit(group.primary);
  };
  return !(has_followed(replica) && has_followed(other)) &&
         quorum::compare(replica.info->history, other.info->history) == Relation::contained;
}

// Only a voter asks the others before it leads: any other replica would take writes at once,
// without those that were certain. A server that loads its data does not report its mode yet.
bool needs_voter(const Group& group) {
  const auto& primary = group.primary.info;
  if (primary && (primary->has_quorum || !primary->is_loading)) return primary->has_quorum;
  return std::ranges::any_of(
      group.replicas, [](const Peer& replica) { return replica.info && replica.info->has_quorum; });
}

// The primary has handed its role over, and can take it back: it has all that it had acknowledged.
bool may_lead_again(const Group& group, const Step& step) {
  const Peer& primary = group.primary;
  return primary.commands.is_up() && step.now - primary.info_at <= kFreshInfoMax &&
         !primary.info->is_loading && primary.info->priority != 0 && holds_data(*primary.info) &&
         !must_wait_for_load(group, *primary.info, step);
}

// A primary can hand its role only to a replica that is connected to itself, and not to one that
// receives the data through another replica.
bool can_be_handed_the_role(const Group& group, const Peer& replica) {
  return replica.info && replica.info->is_link_up &&
         std::ranges::none_of(group.replicas, [&](const Peer& other) {
           return other.address == replica.info->primary && !other.is_same_process(group.primary);
         });
}

}  // namespace

const Peer* successor_of(const Group& group) {
  const auto& info = group.primary.info;
  if (!info || !info->is_replica) return nullptr;
  const auto found = std::ranges::find(group.replicas, info->primary, &Peer::address);
  return found == group.replicas.end() ? nullptr : &*found;
}

bool needs_word_of_primary(const Group& group) {
  return group.primary.has_lost_writes || group.failover.order.is_coordinated;
}

bool awaits_answers(const Group& group) {
  const bool is_stale = std::ranges::any_of(group.replicas, [&](const Peer& replica) {
    return replica.commands.is_up() && !replica.is_down() &&
           replica.info_at < group.failover.started;
  });
  return is_stale || awaits_witnesses(group) ||
         (needs_word_of_primary(group) && group.primary.info_at < group.failover.started);
}

Peer* select_replica(Group& group, const Step& step) {
  const Duration link_down = link_down_max(group, step);
  const Order& order = group.failover.order;
  const bool only_voters = needs_voter(group);
  const auto is_wanted = [&](const Peer& replica) {
    // A replica in quorum mode that is no voter can never lead.
    if (replica.info && (only_voters || replica.info->has_quorum) && !replica.info->is_voter)
      return false;
    return (order.wanted == 0 || order.wanted == replica.id) &&
           (!order.is_coordinated || can_be_handed_the_role(group, replica));
  };
  const auto is_fit = [&](const Peer& replica) {
    return is_wanted(replica) && is_suitable(group, replica, link_down, step) &&
           (shares_history(group, replica) || !group.settings.has_strict_history);
  };
  std::vector<Peer*> candidates;
  for (Peer& replica : group.replicas)
    if (is_fit(replica) && may_succeed(group, replica) && !loses_too_much(group, replica))
      candidates.push_back(&replica);
  const auto rank = [&](const Peer* replica) {
    const Info& info = *replica->info;
    const bool is_outdone = std::ranges::any_of(
        candidates, [&](const Peer* other) { return has_less(group, *replica, *other); });
    return std::tuple(is_outdone, !is_promoted_by_hand(info), !shares_history(group, *replica),
                      order.is_coordinated && info.is_indexing, info.priority, -info.offset,
                      info.is_indexing, Bytes(replica->run_id));
  };
  Peer* const best = candidates.empty() ? nullptr : std::ranges::min(candidates, {}, rank);

  Peer& primary = group.primary;
  const Peer* const next = successor_of(group);
  if (!next || !primary.is_down() || order.is_coordinated) return best;
  // A successor that leads may have taken writes. Only one that is down is passed over unheard.
  if (!next->is_down()) {
    if (!next->commands.is_up() || !next->info || next->info_at <= primary.role_since)
      return nullptr;
    if (!next->info->is_replica && is_fit(*next) && !(best && outdoes(*best, *next)) &&
        !quorum::gives_way(next->info->history, next->info->tenure, primary.info->history))
      return group.find(next->id);
  }
  // The files of a primary that has restarted may be of any history.
  const Relation relation =
      best ? quorum::compare(primary.info->history, best->info->history) : Relation::same;
  const bool is_behind = relation == Relation::contained ||
                         ((relation == Relation::diverged || relation == Relation::unrelated) &&
                          primary.info->has_only_loaded);
  return !is_behind && is_wanted(primary) && may_lead_again(group, step) ? &primary : best;
}

}  // namespace banyan::sentinel

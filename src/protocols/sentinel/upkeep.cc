#include "protocols/sentinel/upkeep.h"

#include <algorithm>

#include "protocols/sentinel/election.h"
#include "protocols/sentinel/failover.h"
#include "protocols/sentinel/identity.h"
#include "protocols/sentinel/monitoring.h"

namespace banyan::sentinel {
namespace {

// Proxies have left the old primary by then. They could not tell whether it had run the writes that
// were under way on a connection that it closes.
constexpr Duration kDismissAfter = 500ms;

// Since when this replica has met all conditions.
AwakeInstant stable_since(const Group& group, const Peer& replica) {
  return std::max({replica.role_since, replica.source_since, replica.linked_since,
                   replica.commands.since(), replica.last_down.value_or(AwakeInstant{}),
                   group.primary.last_down.value_or(AwakeInstant{})});
}

bool is_in_step(const Group& group, const Peer& replica) {
  const auto& info = replica.info;
  return info && info->is_replica && info->is_link_up && info->priority != 0 &&
         info->primary == group.primary.address && !replica.is_down() && replica.commands.is_up();
}

bool is_gone(const Peer& peer, const Step& step) {
  return peer.down_since && step.now - *peer.down_since >= kGoneAfter;
}

bool is_listed(const Group& group, const Peer& replica) {
  const auto& info = group.primary.info;
  return info && std::ranges::find(info->replicas, replica.address) != info->replicas.end();
}

// The same process is known by a better address: one that works, or that the primary reports.
bool is_double(const Group& group, const Peer& replica) {
  const auto is_it = [&](const Peer& other) {
    return &other != &replica && !other.is_down() && other.is_same_process(replica);
  };
  return is_it(group.primary) || std::ranges::any_of(group.replicas, [&](const Peer& other) {
           return is_it(other) &&
                  (replica.is_down() || (is_listed(group, other) && !is_listed(group, replica)));
         });
}

void forget(Group& group, std::list<Peer>& peers, std::list<Peer>::iterator peer, Step& step) {
  step.announce(Level::notice, "-forgotten", group, *peer);
  peer->commands.drop(step.now, step.out);
  peer->messages.drop(step.now, step.out);
  group.opinions.forget(peer->run_id);
  peers.erase(peer);
  step.self.promises.make();
}

void forget_replaced_sentinel(Group& group, Step& step) {
  if (!group.is_majority([](const Peer& peer) { return !peer.is_down(); })) return;
  for (auto gone = group.sentinels.begin(); gone != group.sentinels.end(); ++gone) {
    if (!is_gone(*gone, step)) continue;
    const auto successor = std::ranges::find_if(group.sentinels, [&](const Peer& peer) {
      return !peer.is_down() && peer.joined_at > gone->commands.alive_at();
    });
    if (successor == group.sentinels.end()) continue;
    // If the gone one was itself an additional one, its successor still is.
    successor->joined_at = gone->joined_at;
    return forget(group, group.sentinels, gone, step);
  }
}

}  // namespace

void dismiss_clients(Group& group, Step& step) {
  for (Peer& old : group.replicas) {
    if (!old.handed_over_at || step.now - *old.handed_over_at < kDismissAfter || !may_order(old))
      continue;
    old.handed_over_at.reset();
    disconnect_clients(group, old, step);
  }
}

void relieve_primary(Group& group, Step& step) {
  if (!group.leaving_since || group.failover.state != Failover::State::none ||
      group.primary.is_down())
    return;
  const bool has_other_begun = group.voted_at && *group.voted_at >= *group.leaving_since;
  if (!has_other_begun && step.now < *group.leaving_since + turn(group, step)) return;
  group.leaving_since.reset();
  if (!has_other_begun) start_failover(group, {.is_coordinated = true}, step);
}

void give_role_back(Group& group, Step& step) {
  const Address& owner = group.settings.preferred_primary;
  const Failover& failover = group.failover;
  if (owner.port == 0 || failover.state != Failover::State::none || group.primary.is_down() ||
      step.now < failover.not_before)
    return;
  const Peer* replica = group.find_replica(step.ours(group, owner));
  if (!replica || !is_in_step(group, *replica)) return;
  const Duration stable = step.self.periods.stable;
  const Duration pause = stable + 2 * group.settings.failover_timeout;
  if (group.given_back_at && step.now < *group.given_back_at + pause) return;
  if (step.now < stable_since(group, *replica) + stable + turn(group, step)) return;
  group.given_back_at = step.now;
  start_failover(group, {.is_coordinated = true, .wanted = replica->id}, step);
}

void forget_the_gone(Group& group, Step& step) {
  forget_replaced_sentinel(group, step);
  if (group.failover.state != Failover::State::none) return;
  const auto twice = std::ranges::find_if(group.replicas,
                                          [&](const Peer& peer) { return is_double(group, peer); });
  if (twice != group.replicas.end()) forget(group, group.replicas, twice, step);

  const Peer& primary = group.primary;
  if (primary.is_down() || !primary.info || primary.info->is_replica) return;
  const auto replica = std::ranges::find_if(group.replicas, [&](const Peer& peer) {
    return is_gone(peer, step) && peer.info && peer.info->is_replica && !is_listed(group, peer);
  });
  if (replica != group.replicas.end()) forget(group, group.replicas, replica, step);
}

}  // namespace banyan::sentinel

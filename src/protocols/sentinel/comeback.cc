#include "protocols/sentinel/comeback.h"

#include <algorithm>

#include "protocols/quorum/refusals.h"
#include "protocols/quorum/timing.h"
#include "protocols/sentinel/identity.h"
#include "protocols/sentinel/lease.h"
#include "protocols/sentinel/monitoring.h"
#include "protocols/sentinel/opinion.h"

namespace banyan::sentinel {
namespace {

using State = Failover::State;
constexpr Duration kOrderPause = 50ms;  // to an old primary that does not follow yet
constexpr Duration kReplyMax = 300ms;   // for the first answers on a new connection
constexpr Duration kSwitchMax = quorum::kReplacedWithin;
static_assert(quorum::kRestartMax + kReplyMax < kSwitchMax,
              "a restarted primary must be recognised in time");

// When a process ends, its replicas lose the link at once. If one has a link again, it has reached
// the process before us.
bool has_replica_again(const Group& group) {
  return std::ranges::any_of(group.replicas, [&](const Peer& replica) {
    return replica.info && replica.info_at >= group.failover.started && replica.info->is_replica &&
           replica.info->is_link_up && replica.info->primary == group.primary.address;
  });
}

}  // namespace

bool has_returned(const Group& group) {
  const Peer& primary = group.primary;
  const CommandLink& link = primary.commands;
  const AwakeInstant started = group.failover.started;
  if (primary.is_down() || !link.is_up()) return false;
  if (link.since() < started)
    return std::max(link.alive_at(), primary.info_at) > started;  // it was away for a moment
  // With leases, the old primary serves no clients before Sentinels give it a lease again, and
  // these have turned against it. Restored data must not be replaced, however.
  return (!must_have_turned(group) || is_restored(primary)) && primary.info &&
         primary.info_at >= link.since() && !primary.info->is_replica &&
         std::ranges::none_of(group.replicas,
                              [&](const Peer& replica) { return outdoes(replica, primary); });
}

bool is_gone_for_good(Group& group, Step& step) {
  const Order& order = group.failover.order;
  const Peer& primary = group.primary;
  const CommandLink& link = primary.commands;
  if (order.is_forced || order.is_coordinated) return true;
  if (link.is_up()) {  // has_returned() decides, once it has said how it is
    const bool has_answered = std::min(link.answered_at(), primary.info_at) >= link.since();
    return has_answered || step.now - link.since() >= kReplyMax;
  }
  const bool is_silent =
      link.silence(step.now) > group.settings.down_after || has_vanished(group, primary);
  if (!is_silent && has_replica_again(group)) return false;
  std::optional<AwakeInstant>& looked_at = group.failover.looked_at;
  if (!looked_at) {
    looked_at = step.now;
    look_again(group.primary, step);
  }
  if (!link.is_refused()) return is_silent;
  return link.refused_at() > *looked_at && link.refused_for() >= kRestartMax;
}

bool stop_old_primary(Group& group, Peer& old, const Address& to, Step& step) {
  const CommandLink& link = old.commands;
  if (old.id != group.unaware || !link.is_up() || link.is_overloaded() ||
      old.identity == Peer::Identity::stranger)
    return false;
  const bool is_known = old.info && old.info_at >= link.since() && old.info_at > old.moved_at;
  if (!is_known || !may_order(old)) {  // whether it follows
    if (!old.info_asked_at || step.now - *old.info_asked_at >= kOrderPause)
      ask_info(group, old, step);
    return false;
  }
  // If it leads once more after this, another Sentinel has made it lead.
  if (old.info->is_replica) group.unaware = 0;
  if (old.info->is_replica || step.now - old.moved_at < kOrderPause) return false;
  send_replicaof(group, old, &to, step);
  old.moved_at = step.now;
  return true;
}

bool is_switching(const Group& group, AwakeInstant now) {
  const Failover& failover = group.failover;
  const Peer& primary = group.primary;
  if (failover.order.is_forced || failover.order.is_coordinated || !primary.info ||
      !group.settings.is_down_if_refused || failover.state == State::reconfigure_replicas)
    return false;
  if (failover.state == State::wait_promotion) return true;
  const CommandLink& link = primary.commands;
  if (link.is_refused()) return link.refused_for() < kSwitchMax;
  if (!link.is_up()) return may_be_back_soon(primary, now);
  // It is back, but another Sentinel may have replaced it a moment ago.
  return now - link.since() < kSettled && now - link.refused_at() < kSwitchMax;
}

bool must_hurry(const Group& group, AwakeInstant now) {
  if (may_be_back_soon(group.primary, now) || is_switching(group, now)) return true;
  const auto replica = std::ranges::find(group.replicas, group.unaware, &Peer::id);
  const Peer* const old = group.unaware == group.primary.id ? &group.primary
                          : replica != group.replicas.end() ? &*replica
                                                            : nullptr;
  if (old && old->identity == Peer::Identity::stranger) return false;
  return old && (old->commands.is_up() || may_be_back_soon(*old, now));
}

}  // namespace banyan::sentinel

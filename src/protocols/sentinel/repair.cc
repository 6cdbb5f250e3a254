#include "protocols/sentinel/repair.h"

#include <algorithm>

#include "protocols/quorum/lineage.h"
#include "protocols/sentinel/comeback.h"
#include "protocols/sentinel/identity.h"
#include "protocols/sentinel/monitoring.h"

namespace banyan::sentinel {
namespace {

constexpr Duration kFreshInfo = 1s;

bool is_primary_well(const Group& group, const Step& step) {
  const Peer& primary = group.primary;
  return primary.info && !primary.info->is_replica && !primary.is_down() &&
         !primary.info->is_loading && !is_unfit(primary) && !primary.is_doubted &&
         !group.agreed_down_since && step.now - primary.info_at < 2 * step.self.periods.info;
}

// A leader has this long to announce its result. After a restart we do not know when we voted, only
// that it was before.
bool may_others_lead(const Group& group, const Step& step) {
  if (group.ballot.last().epoch <= group.config_epoch || !group.voted_at) return false;
  const Duration length = 2 * group.settings.failover_timeout + step.self.periods.election_timeout;
  return step.now - *group.voted_at <= length;
}

// Every promotion begins a later term, so no leader can have promoted this server.
bool is_former_primary(const Group& group, const Info& info) {
  const auto its = quorum::Lineage::of(info.replid);
  const auto present = quorum::Lineage::of(group.primary.info->replid);
  return !info.is_replica && its.is_marked &&
         (its.term == 0 || (its.group == present.group && its.term < present.term));
}

// After a restart: a leader announces a promotion at once, and all have had time to tell of one.
bool have_all_spoken(const Group& group, Duration wait) {
  return group.ballot.last().leader.empty() &&
         std::ranges::all_of(group.sentinels, [&](const Peer& sentinel) {
           return !sentinel.is_down() && sentinel.hello_at > *group.voted_at + wait;
         });
}

// A replica that answers but counts as down waits for exactly this order: it is a former primary
// that knows that its data are old.
AwakeInstant back_since(const Peer& replica) {
  return replica.is_down() ? AwakeInstant{} : replica.last_down.value_or(AwakeInstant{});
}

// A Sentinel that was cut off together with an old primary reconnects to the others before it
// learns their decisions. What they say in the first moment may be old, too: it was on its way.
bool is_with_majority(const Group& group, AwakeInstant since, Duration publish_period) {
  return group.is_majority([&](const Peer& sentinel) {
    const AwakeInstant back = back_since(sentinel);
    const bool was_away = back != AwakeInstant{};
    return !sentinel.is_down() && back <= since &&
           (!was_away || sentinel.hello_at >= back + publish_period);
  });
}

// A partition can be too short for anybody to count as down, and afterwards TCP revives each
// connection at a time of its own. So only hellos show that no failover has caused what we saw at
// `since`. The first round after that moment may have been sent before it.
bool has_heard_majority(const Group& group, AwakeInstant since) {
  return group.is_majority(
      [&](const Peer& sentinel) { return sentinel.previous_round_at > since; });
}

// A report that is seconds old may be outdated: ask the server again first.
bool is_fresh(const Group& group, Peer& peer, Step& step) {
  if (step.now - peer.info_at <= kFreshInfo) return true;
  if (peer.commands.is_up() && (!peer.info_asked_at || step.now - *peer.info_asked_at > kFreshInfo))
    ask_info(group, peer, step);
  return false;
}

}  // namespace

void repair_replicas(Group& group, Step& step) {
  if (group.failover.state != Failover::State::none || !is_primary_well(group, step)) return;
  // Wait long enough to receive a newer configuration.
  const Duration wait = 4 * step.self.periods.publish;
  if (!is_with_majority(group, step.now - wait, step.self.periods.publish)) return;
  const bool is_in_doubt = may_others_lead(group, step) && !have_all_spoken(group, wait);
  for (Peer& replica : group.replicas) {
    const bool answers = replica.commands.is_up() &&
                         step.now - replica.commands.answered_at() <= 2 * step.self.periods.ping;
    if (!replica.info || !answers) continue;
    if (replica.is_same_process(group.primary)) continue;
    if (is_in_doubt && !is_former_primary(group, *replica.info)) continue;
    if (stop_old_primary(group, replica, group.primary.address, step)) {
      step.announce(Level::notice, "+convert-to-slave", group, replica);
      continue;
    }
    const bool follows = replica.info->is_replica;
    const bool is_astray = !follows || replica.info->primary != group.primary.address;
    const AwakeInstant since =
        std::max({follows ? replica.source_since : replica.role_since, back_since(replica),
                  replica.moved_at, replica.refuses_since});
    // For a replica that refuses to copy the primary, the order is our verdict. It changes no role.
    const bool is_due = is_astray ? step.now - since > wait
                                  : replica.info->refuses_copy && step.now - since > kFreshInfo;
    if (!is_due || !may_order(replica) || replica.info_at <= since) continue;
    if (!has_heard_majority(group, since)) continue;
    const bool is_primary_known = is_fresh(group, group.primary, step);
    if (!is_fresh(group, replica, step) || !is_primary_known) continue;
    send_replicaof(group, replica, &group.primary.address, step);
    ask_info(group, replica, step);
    replica.moved_at = step.now;
    step.announce(Level::notice, follows ? "+fix-slave-config" : "+convert-to-slave", group,
                  replica);
  }
}

}  // namespace banyan::sentinel

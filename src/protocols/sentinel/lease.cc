#include "protocols/sentinel/lease.h"

#include <algorithm>
#include <utility>

#include "protocols/quorum/timing.h"
#include "protocols/quorum/vanishing.h"
#include "protocols/sentinel/identity.h"
#include "protocols/sentinel/lag_floor.h"
#include "protocols/sentinel/loading.h"
#include "protocols/sentinel/monitoring.h"

namespace banyan::sentinel {
namespace {

constexpr int kRenewals = 5;        // in the length of a lease
constexpr Duration kQuestion = 1s;  // to a server that needs none or does not answer
constexpr Duration kProbe = 200ms;  // to a leader of voters: only traffic shows that it vanished
constexpr Duration kRelease = quorum::kTick;  // to a holder that may not need its lease
// In this time other Sentinels answer our first hello, if they know of a later primary.
constexpr Duration kObjectionTime = 300ms;
constexpr Duration kLengthMax = quorum::kLeaseMax;  // that a server may make us promise
static_assert(4 * kProbe < quorum::kVanishedAfter,
              "a leader that vanishes must miss several probes");
static_assert(kObjectionTime + quorum::kTick < quorum::kRestartWait,
              "a restarted primary must get its lease within its wait");
static_assert(kObjectionTime < quorum::kHandoverLeaseMore,
              "a successor must get its lease before the inherited one ends");

// The primary that clients are told.
Peer& named_primary(Group& group) {
  if (group.failover.state != Failover::State::reconfigure_replicas) return group.primary;
  Peer* const promoted = group.find(group.failover.promoted);
  return promoted ? *promoted : group.primary;
}

// A primary without leases waits a moment after its restart. Stamps end that wait: they tell it
// that no member has more, and that no failover is about to replace it.
bool may_confirm(const Group& group, const Peer& peer, const Step& step) {
  return peer.info && peer.info->tenure == quorum::Tenure::restarted && may_order(peer) &&
         !peer.is_doubted && group.failover.state == Failover::State::none &&
         step.now - peer.commands.since() >= kSettled &&
         std::ranges::all_of(group.replicas, [&](const Peer& replica) {
           return may_order(replica) && replica.info_at >= peer.met_at;
         });
}

bool may_give(Group& group, const Peer& peer, const Step& step) {
  const Lease& lease = group.lease;
  const bool is_free = step.now >= lease.until || lease.holder == peer.address;
  if (&peer != &named_primary(group) || peer.stamp == 0 || !is_free || peer.is_down() ||
      peer.identity == Peer::Identity::stranger || peer.has_lost_writes)
    return false;
  if (&peer == &group.primary && awaits_comparison(group, step.now)) return false;
  if (lease.length == 0s) return may_confirm(group, peer, step);
  return step.now - peer.met_at >= kObjectionTime &&
         (step.now >= lease.turned_until || lease.against != peer.address) &&
         peer.commands.silence(step.now) < lease.length && step.self.promises.kept(lease.promise);
}

void check_route(const Group& group, Peer& peer, Step& step) {
  if (group.lease.length == 0s || !peer.route.unchecked) return;
  peer.route.asked = *std::exchange(peer.route.unchecked, std::nullopt);
  peer.commands.send(CommandLink::Request::route, {command_name(group, peer, "LEASE"), "PEER"},
                     step.out);
}

// Tells a restarted primary what it must know before a stamp ends its wait. If it has lost its
// disk, or ran a version before 0.3, it does not know its members.
void inform_restarted(const Group& group, Peer& peer, Step& step) {
  using quorum::Tenure;
  if (&peer != &group.primary || !peer.info ||
      (peer.info->tenure != Tenure::blank && peer.info->tenure != Tenure::restarted))
    return;
  tell_former_floors(group, peer, step);
  for (const Peer& member : group.replicas)
    if (is_awaited(member, step.now))
      peer.commands.send(CommandLink::Request::other,
                         {command_name(group, peer, "LEASE"), "LOADING", member.address.host,
                          std::to_string(member.address.port)},
                         step.out);
}

void send(Group& group, Peer& peer, Step& step) {
  Lease& lease = group.lease;
  inform_restarted(group, peer, step);
  check_route(group, peer, step);
  std::int64_t stamp = 0;
  if (may_give(group, peer, step)) {
    stamp = std::exchange(peer.stamp, 0);
    lease.holder = peer.address;
    lease.until = std::max(lease.until, peer.stamped_at + lease.length);
  }
  peer.lease_sent_at = step.now;
  peer.is_lease_given = stamp != 0;
  peer.commands.send(CommandLink::Request::lease,
                     {command_name(group, peer, "LEASE"), step.self.run_id,
                      std::to_string(group.electorate()), std::to_string(stamp)},
                     step.out);
}

void send_if_due(Group& group, Peer& peer, Duration wanted, Step& step) {
  const bool is_answered = peer.lease_sent_at && peer.stamped_at >= *peer.lease_sent_at;
  const Duration period = is_answered ? wanted : kQuestion;
  const bool is_due = !peer.lease_sent_at || step.now - *peer.lease_sent_at >= period;
  if (is_due && peer.info && peer.info->is_ours && peer.commands.is_up() &&
      !peer.commands.is_overloaded() && peer.identity != Peer::Identity::stranger)
    send(group, peer, step);
}

}  // namespace

void renew_lease(Group& group, Step& step) {
  Peer& primary = named_primary(group);
  const Duration length = group.lease.length;
  const bool has_quorum = primary.info && primary.info->has_quorum;
  Duration without_leases = has_quorum ? kProbe : kQuestion;
  if (!primary.is_lease_given && may_give(group, primary, step)) without_leases = {};
  send_if_due(group, primary, length > 0s ? length / kRenewals : without_leases, step);
  for (Peer& replica : group.replicas)  // tells it that a verdict will come
    if (replica.info && replica.info->refuses_copy) send_if_due(group, replica, kQuestion, step);
  if (step.now >= group.lease.until || !group.lease.holder) return;
  const Address& holder = *group.lease.holder;
  Peer* const last = group.primary.address == holder ? &group.primary : group.find_replica(holder);
  if (last && last != &primary) send_if_due(group, *last, kRelease, step);
}

void on_lease(Group& group, Peer& peer, const resp::Value& reply, Step& step) {
  using Kind = resp::Value::Kind;
  note_right(group, peer, "+lease", reply, step);
  const auto& items = reply.items;
  if (items.size() != 2 || items[0].kind != Kind::integer || items[1].kind != Kind::integer) return;
  Lease& lease = group.lease;
  peer.stamp = items[0].integer;
  peer.stamped_at = step.now;
  const auto ms = std::clamp<std::int64_t>(items[1].integer, 0, kLengthMax / 1ms);
  const Duration length = std::chrono::milliseconds(ms);
  if (length == 0s && lease.holder == peer.address) lease.until = {};
  if (&peer != &named_primary(group)) return;
  if (length != lease.length) {
    lease.length = length;
    lease.promise = step.self.promises.make();
  }
  if (!peer.is_lease_given && may_give(group, peer, step)) send(group, peer, step);
}

void on_route(Peer& peer, const resp::Value& reply) {
  const auto& items = reply.items;
  const Address& ours = peer.route.asked;
  peer.route.is_direct =
      items.size() == 2 && items[0].text == ours.host && items[1].integer == ours.port;
}

bool is_bound_to(const Group& group, const Peer& peer, const Step& step) {
  const Lease& lease = group.lease;
  return step.now < lease.until && (!lease.holder || *lease.holder == peer.address);
}

void release_gone_primary(Group& group) {
  const Route& route = group.primary.route;
  if (group.lease.holder == group.primary.address && route.is_direct && route.is_closed)
    group.lease.until = {};
}

bool turn_against_primary(Group& group, const Step& step) {
  if (is_bound_to(group, group.primary, step)) return false;
  group.lease.against = group.primary.address;
  group.lease.turned_until = step.now + kTurnedFor;
  return true;
}

bool must_have_turned(const Group& group) {
  const Order& order = group.failover.order;
  return group.lease.length > 0s && !order.is_forced && !order.is_coordinated;
}

}  // namespace banyan::sentinel

#include "protocols/sentinel/opinion.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "protocols/quorum/refusals.h"
#include "protocols/quorum/timing.h"
#include "protocols/sentinel/election.h"
#include "protocols/sentinel/identity.h"
#include "protocols/sentinel/lag_floor.h"
#include "protocols/sentinel/lease.h"
#include "protocols/sentinel/selection.h"

namespace banyan::sentinel {
namespace {

constexpr Duration kRefusedMin = 50ms;
static_assert(kRefusedMin > 2 * quorum::kUrgentTick && kRefusedMin < quorum::kRestartMax,
              "several refusals count, and the election runs while a restart is awaited");
constexpr Duration kUrgentPause = quorum::kTick;
constexpr Duration kUrgentFor = quorum::kReplacedWithin;  // the others are about to notice
// A successor's first lease is over by then, and a leader has had time to announce it.
constexpr Duration kHandedOverMin = 2 * quorum::kHandoverLeaseMore;

// If we never reached its process, that may not have started yet.
bool is_gone(const Group& group, const Peer& peer) { return peer.info && has_ended(group, peer); }

bool is_silent(const Group& group, const Peer& peer, const Step& step) {
  return peer.commands.silence(step.now) > group.settings.down_after;
}

// The primary loads its files, while a replica has followed its last process to the end.
bool loads_needlessly(const Group& group) {
  const Peer& primary = group.primary;
  return primary.info && primary.info->is_loading && primary.info->is_ours &&
         !is_restored(primary) && std::ranges::any_of(group.replicas, [&](const Peer& replica) {
           return replica.info && !replica.is_down() && !replica.info->has_only_loaded &&
                  replica.info->replid == primary.member_history.id() &&
                  quorum::has_all_of(replica.info->history, primary.member_history);
         });
}

// The primary has started as a replica, or its successor leads. The timeout gives the other members
// time to appear, which they do not need if all of them answer.
bool is_ready_for_successor(const Group& group) {
  const Peer* const next = successor_of(group);
  return std::ranges::all_of(group.replicas,
                             [](const Peer& each) { return may_order(each) && !each.is_down(); }) &&
         (group.primary.info->has_only_loaded || (next && !next->info->is_replica));
}

bool seems_down(const Group& group, const Peer& peer, const Step& step) {
  const Duration patience = group.settings.down_after;
  if (peer.kind == Peer::Kind::primary && is_bound_to(group, peer, step)) return false;
  if (is_gone(group, peer) || is_silent(group, peer, step) || has_vanished(group, peer))
    return true;
  if (peer.kind != Peer::Kind::primary) return peer.identity == Peer::Identity::stranger;
  if (is_unfit(peer)) return true;
  const bool has_left_role = successor_of(group) || (peer.info && peer.info->has_only_loaded);
  const Duration as_replica = peer.info_at - peer.role_since;
  if (has_left_role && as_replica > kHandedOverMin &&
      (as_replica > patience || is_ready_for_successor(group)))
    return true;
  // The server reports that it is a replica, and no Sentinel has made it a primary again.
  if (peer.info && peer.info->is_replica &&
      step.now - peer.role_since > patience + 2 * step.self.periods.info)
    return true;
  // One of ours that has loaded its files refuses clients only while it waits for a member.
  if (peer.info && peer.info->is_ours && !peer.info->is_loading) return false;
  Duration reboot = group.settings.reboot_down_after;
  if (reboot == 0s && loads_needlessly(group)) reboot = patience;
  return reboot > 0s && peer.rebooted_at && step.now - *peer.rebooted_at > reboot;
}

void warn_of_lost_majority(const Group& group, Step& step) {
  const std::size_t all = 1 + group.sentinels.size();
  const auto down =
      static_cast<std::size_t>(std::ranges::count_if(group.sentinels, &Peer::is_down));
  if (group.lease.length == 0s || all - down >= quorum::majority(all)) return;
  const std::string lower_quorum =
      all - down < group.settings.quorum
          ? fmt::format(", and then SENTINEL SET {} quorum {}", group.settings.name, all - down)
          : "";
  step.out.push_back(LogLine{
      Level::warning,
      fmt::format(
          "{} of the {} Sentinels of {} are down, so its primary may get no lease and refuse "
          "writes. If they are permanently lost, send SENTINEL RESET {} to the others{}.",
          down, all, group.settings.name, group.settings.name, lower_quorum)});
}

void warn_of_incomplete_list(Group& group, Step& step) {
  if (group.lease.length == 0s || !group.lacks_sentinels() || !group.primary.info ||
      step.now - group.primary.met_at < 2 * step.self.periods.publish ||
      std::exchange(group.is_incomplete_told, true))
    return;
  step.out.push_back(LogLine{
      Level::warning,
      fmt::format(
          "This Sentinel knows only {0} of the {1} Sentinels that {2} needs for a lease, so "
          "its primary may refuse writes. Start the others. If they are permanently lost, "
          "send SENTINEL SET {2} quorum {0}.",
          1 + group.sentinels.size(), group.sentinels_min, group.settings.name)});
}

}  // namespace

bool has_ended(const Group& group, const Peer& peer) {
  return group.settings.is_down_if_refused && peer.commands.refused_for() >= kRefusedMin;
}

// A primary that is only cut off looks the same, so something else must stop its writes.
bool has_vanished(const Group& group, const Peer& peer) {
  const auto& primary = group.primary.info;
  const bool is_fenced = group.lease.length > 0s || (primary && primary->has_quorum);
  return peer.commands.vanishing().has_vanished() && is_fenced &&
         group.settings.is_down_if_refused && !group.settings.has_own_timeout();
}

bool is_down_early(const Group& group, const Step& step) {
  return (is_gone(group, group.primary) || has_vanished(group, group.primary)) &&
         !is_silent(group, group.primary, step);
}

void judge_peers(Group& group, Step& step) {
  warn_of_incomplete_list(group, step);
  if (is_gone(group, group.primary)) release_gone_primary(group);
  group.for_each_peer([&](Peer& peer) {
    const bool is_down = seems_down(group, peer, step);
    if (is_down) peer.last_down = step.now;
    if (is_down == peer.is_down()) return;
    peer.down_since = is_down ? std::optional(step.now) : std::nullopt;
    peer.is_script_ended = false;
    step.announce(Level::warning, is_down ? "+sdown" : "-sdown", group, peer);
    if (is_down && !peer.is_data()) warn_of_lost_majority(group, step);
  });
}

bool says_down(const Group& group, const Peer& sentinel, AwakeInstant now, const Self& self) {
  return group.opinions.agrees(sentinel.run_id, now, kFreshPeriods * self.periods.ask);
}

void judge_agreement(Group& group, Step& step) {
  const Duration fresh = kFreshPeriods * step.self.periods.ask;
  // Only we may be refused, for example by a firewall: then a majority is needed.
  const bool is_early = is_down_early(group, step);
  const std::size_t agreeing =
      group.primary.is_down()
          ? 1 + group.opinions.count(step.now, is_early ? quorum::kRefusalFresh : fresh)
          : 0;
  const std::size_t needed = std::max(
      group.settings.quorum, is_early ? quorum::majority(group.electorate()) : std::size_t{1});
  const bool is_agreed = agreeing >= needed;
  if (is_agreed == group.agreed_down_since.has_value()) return;
  group.agreed_down_since = is_agreed ? std::optional(step.now) : std::nullopt;
  if (is_agreed) {
    step.announce(Level::warning, "+odown", group, group.primary,
                  fmt::format("#quorum {}/{}", agreeing, group.settings.quorum));
  } else {
    step.announce(Level::warning, "-odown", group);
  }
}

void ask_others(Group& group, bool at_once, Step& step) {
  const bool is_candidate = asks_for_votes(group, step);
  const Epoch epoch = is_candidate ? group.failover.epoch : step.self.current_epoch;
  if (!group.primary.is_down() && !is_candidate) return;
  const bool is_urgent =
      group.primary.is_down() &&
      (is_down_early(group, step) ||
       (!group.agreed_down_since && step.now - *group.primary.down_since < kUrgentFor));
  const Duration period =
      is_urgent ? std::min<Duration>(kUrgentPause, step.self.periods.ask) : step.self.periods.ask;
  for (Peer& peer : group.sentinels) {
    const bool is_recent = peer.asked_at && step.now - *peer.asked_at < period;
    if (!may_order(peer) || peer.commands.is_overloaded() || (is_recent && !at_once)) continue;
    peer.asked_at = step.now;
    if (is_candidate || lacks_witnesses(group)) ask_sentinel_for_floor(group, peer, step);
    const Address address = step.self.told(group.primary.address);
    peer.commands.send(
        CommandLink::Request::opinion,
        {"SENTINEL", "is-master-down-by-addr", address.host, std::to_string(address.port),
         std::to_string(number(epoch)), is_candidate ? step.self.run_id : "*"},
        step.out);
  }
}

void on_opinion(Group& group, Peer& sentinel, const resp::Value& reply, Step& step) {
  DCHECK(sentinel.kind == Peer::Kind::sentinel);
  using Kind = resp::Value::Kind;
  const auto& items = reply.items;
  if (items.size() != 3 || items[0].kind != Kind::integer || !items[1].is_text() ||
      items[2].kind != Kind::integer || items[2].integer < 0)
    return;
  group.opinions.hear(sentinel.run_id, items[0].integer == 1, step.now);
  if (!is_run_id(items[1].text)) return;
  const quorum::Vote vote{Epoch{static_cast<std::uint64_t>(items[2].integer)}, items[1].text};
  if (sentinel.vote.epoch != vote.epoch)
    step.out.push_back(
        LogLine{Level::notice, fmt::format("Sentinel {} has voted for {} in epoch {}.",
                                           sentinel.run_id, vote.leader, number(vote.epoch))});
  sentinel.has_turned = items[0].integer == 1 || (sentinel.has_turned && sentinel.vote == vote);
  sentinel.vote = vote;
}

}  // namespace banyan::sentinel

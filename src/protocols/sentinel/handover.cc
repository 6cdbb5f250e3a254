#include "protocols/sentinel/handover.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocols/sentinel/identity.h"

namespace banyan::sentinel {
namespace {

using Next = HandoverVerdict::Next;
constexpr Duration kRefusalPause = 500ms;
constexpr Duration kNewsTime = 1s;  // until INFO has shown how a handover ended

// Redis, Valkey and Banyan word these errors alike. Those that begin with the command's name come
// from a primary that can run it.
HandoverVerdict judge_refusal(const Group& group, const Peer& chosen, AwakeInstant now) {
  const Failover& failover = group.failover;
  const std::string& error = failover.refusal;
  const std::string reason = "the primary has answered '" + error + "'";
  if (!error.starts_with("ERR FAILOVER")) return {Next::force, reason};
  if (error.contains("already in progress") || error.contains("server is a replica"))
    return {Next::refused, reason};
  // A replica reports its link a moment before the primary counts it as online.
  if (now - failover.started < handover_max(group))
    return {now - failover.since < kRefusalPause ? Next::wait : Next::choose_again};
  // Behind address translation, the primary may not know the replica by any address that we know.
  return {!chosen.listed_as || chosen.info->is_voter ? Next::force : Next::refused, reason};
}

}  // namespace

Duration handover_max(const Group& group) {
  return std::min<Duration>(kHandoverMax, group.settings.failover_timeout);
}

bool is_mute(const Peer& primary, AwakeInstant now) {
  const CommandLink& link = primary.commands;
  return link.is_refused() || link.silence(now) > kMuteAfter ||
         primary.identity == Peer::Identity::stranger;
}

std::string find_obstacle(const Group& group, AwakeInstant now) {
  const Peer& primary = group.primary;
  if (is_mute(primary, now)) return "the primary does not answer";
  if (primary.is_down()) return "the primary counts as down";
  if (primary.missing_rights.contains("+failover"))
    return "the Sentinel's user lacks the permission +failover on the primary";
  if (!primary.info) return {};
  if (primary.is_behind || is_unfit(primary)) return "the primary has stepped down";
  if (primary.info->is_loading) return "the primary is loading its data";
  return {};
}

void go_on_without_primary(Group& group, Bytes reason, Step& step) {
  group.failover.order.is_coordinated = false;
  step.out.push_back(LogLine{
      Level::warning,
      fmt::format("The failover of {} goes on without a handover, because {}. The most recent "
                  "writes may be lost.",
                  group.settings.name, reason)});
}

bool tries_handover(const Group& group) {
  return group.failover.order.is_plain && group.failover.order.is_coordinated;
}

// A primary that hangs gets no order to hand over, because it would run it when it continues.
bool awaits_sign_of_life(Group& group, Step& step) {
  const bool has_answered = group.primary.info && group.primary.info_at >= group.failover.started &&
                            group.primary.commands.is_up();
  std::string obstacle = find_obstacle(group, step.now);
  if (!has_answered && step.now - group.failover.since > kMuteAfter)
    obstacle = "the primary does not answer";
  if (!obstacle.empty()) go_on_without_primary(group, obstacle, step);
  return obstacle.empty() && !has_answered;
}

HandoverVerdict judge_handover(const Group& group, const Peer& chosen, AwakeInstant now) {
  const Failover& failover = group.failover;
  const Peer& primary = group.primary;
  if (std::string obstacle = find_obstacle(group, now); !obstacle.empty())
    return {Next::force, std::move(obstacle)};
  if (!failover.refusal.empty()) return judge_refusal(group, chosen, now);
  const Info& info = *primary.info;
  const bool leads = primary.info_at > failover.since && !info.is_replica && !info.is_handing_over;
  // A primary that takes its role back gets a new id. It may lack the password of the replica.
  if (leads && info.replid != failover.handed_replid)
    return {Next::force, "the replica has not accepted the role from the primary"};
  // The order may have been lost with the connection.
  if (leads && primary.commands.since() > failover.since && may_order(primary) &&
      now - failover.started < handover_max(group))
    return {Next::choose_again};
  if (now - failover.since <= handover_max(group) + kNewsTime) return {};
  if (leads && chosen.is_down() && now - failover.started < group.settings.failover_timeout)
    return {Next::choose_again};
  if (info.is_replica && info.primary != chosen.address)
    return {Next::refused, "the primary has become a replica of another server"};
  if (info.is_replica) return {Next::force, "the primary cannot reach the replica"};
  return {chosen.info->is_voter ? Next::force : Next::timed_out,
          "the replica has not caught up with the primary"};
}

}  // namespace banyan::sentinel

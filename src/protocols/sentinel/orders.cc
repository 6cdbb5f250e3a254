// The orders that administrators give to a Sentinel.
#include <fmt/core.h>

#include <algorithm>

#include "base/glob.h"
#include "protocols/sentinel/conf_lines.h"
#include "protocols/sentinel/failover.h"
#include "protocols/sentinel/handover.h"
#include "protocols/sentinel/selection.h"
#include "protocols/sentinel/sentinel.h"

namespace banyan::sentinel {
namespace {

void introduce(const Group& group, Step& step) {
  step.announce(Level::warning, "+monitor", group, group.primary,
                fmt::format("quorum {}", group.settings.quorum));
}

void drop_links(Peer& peer, Step& step) {
  peer.commands.drop(step.now, step.out);
  peer.messages.drop(step.now, step.out);
}

std::string describe(const GroupOption& option) {
  if (equals_ignoring_case(option.name, "auth-pass")) return option.name + " ******";
  std::string text = option.name;
  for (const std::string& value : option.values) text += ' ' + value;
  return text;
}

bool has_candidate(Group& group, const Order& order, const Step& step) {
  const Order before = std::exchange(group.failover.order, order);
  const bool is_found = select_replica(group, step) != nullptr;
  group.failover.order = before;
  return is_found;
}

// Returns why a plain failover does not even try a handover, or nothing if it does.
std::string reason_to_force(Group& group, const Step& step) {
  std::string obstacle = find_obstacle(group, step.now);
  const auto& info = group.primary.info;
  if (!obstacle.empty() || !info) return obstacle;
  if (info->is_replica && !info->is_handing_over) return "the primary has become a replica";
  // One of these takes no writes, and the other confirms none that its successor could lack.
  if ((info->is_asking || info->has_quorum) &&
      !has_candidate(group, {.is_forced = true, .is_coordinated = true}, step))
    return "no replica is connected to the primary";
  return {};
}

}  // namespace

void Sentinel::introduce_groups(Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this);
  Step step{advance_clock(now, out), self_, out};
  for (const Group& group : groups_) introduce(group, step);
}

Result<> Sentinel::monitor(const GroupConfiguration& group, Instant now, Actions& out) {
  if (find_group(group.settings.name)) return fail("Duplicate master name.");
  const AfterStep<Invariants> checked(*this);
  Step step{advance_clock(now, out), self_, out};
  add_group(group, step);
  // Before the group was removed, we may have voted in it.
  groups_.back().ballot = quorum::Ballot({self_.current_epoch, {}});
  self_.promises.make();
  introduce(groups_.back(), step);
  end_step(step);
  return {};
}

Result<> Sentinel::remove(const std::string& name, Instant now, Actions& out) {
  Group* group = find_group(name);
  if (!group) return fail("No such master with that name");
  const AfterStep<Invariants> checked(*this);
  Step step{advance_clock(now, out), self_, out};
  step.announce(Level::warning, "-monitor", *group);
  group->for_each_peer([&](Peer& peer) { drop_links(peer, step); });
  groups_.remove_if([&](const Group& each) { return &each == group; });
  self_.promises.make();
  end_step(step);
  return {};
}

Result<> Sentinel::fail_over(const std::string& name, Manner manner, Instant now, Actions& out) {
  Group* group = find_group(name);
  if (!group) return fail("No such master with that name");
  if (group->failover.state != Failover::State::none)
    return fail(Errc::custom, "INPROG Failover already in progress");
  const bool is_coordinated = manner == Manner::coordinated;
  if (is_coordinated && !group->primary.commands.is_up())
    return fail("The primary cannot be reached to hand over its role");
  if (is_coordinated && group->primary.missing_rights.contains("+failover"))
    return fail(fmt::format("The user {} lacks the permission +failover on the primary",
                            group->settings.auth_user));
  const AfterStep<Invariants> checked(*this);
  Step step{advance_clock(now, out), self_, out};
  const bool is_plain = manner == Manner::plain;
  const std::string reason = is_plain ? reason_to_force(*group, step) : "";
  const Order order{.is_forced = true,
                    .is_coordinated = manner != Manner::forced && reason.empty(),
                    .is_plain = is_plain};
  // Beside a primary that answers, the plain command forces only if an automatic failover would
  // find a replica too.
  const bool is_cautious = !reason.empty() && !is_mute(group->primary, step.now);
  if (!has_candidate(*group, is_cautious ? Order{} : order, step))
    return fail(Errc::custom, "NOGOODSLAVE No suitable replica to promote");
  out.push_back(LogLine{Level::notice, "SENTINEL FAILOVER starts a failover of '" + name + "'"});
  start_failover(*group, order, step);
  if (!reason.empty()) go_on_without_primary(*group, reason, step);
  end_step(step);
  return {};
}

Result<> Sentinel::set(const std::string& name, std::span<const GroupOption> options, Instant now,
                       Actions& out) {
  Group* group = find_group(name);
  if (!group) return fail("No such master with that name");
  GroupSettings settings = group->settings;
  for (const GroupOption& option : options) {
    if (general_.denies_scripts_reconfig && is_script_option(option.name))
      return fail(
          "Reconfiguration of scripts path is denied for security reasons. Check the "
          "deny-scripts-reconfig configuration directive in your Sentinel configuration");
    if (!set_option(settings, option.name, option.values))
      return fail(fmt::format("Invalid argument '{}' for SENTINEL SET '{}'", option.values.back(),
                              option.name));
  }
  const AfterStep<Invariants> checked(*this);
  Step step{advance_clock(now, out), self_, out};
  const bool is_new_user = settings.auth_user != group->settings.auth_user ||
                           settings.auth_pass != group->settings.auth_pass;
  group->settings = std::move(settings);
  group->sentinels_min = std::min(group->sentinels_min, group->settings.quorum);
  for (const GroupOption& option : options)
    step.announce(Level::warning, "+set", *group, group->primary, describe(option));
  if (is_new_user)
    group->for_each_peer([&](Peer& peer) {
      if (peer.is_data()) drop_links(peer, step);
    });
  self_.promises.make();
  end_step(step);
  return {};
}

std::size_t Sentinel::reset(Bytes pattern, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this);
  Step step{advance_clock(now, out), self_, out};
  std::size_t count = 0;
  for (Group& group : groups_) {
    if (!glob_match(pattern, group.settings.name)) continue;
    ++count;
    // Other Sentinels may already know the new primary of this epoch.
    if (const Address next = group.current_primary(); next != group.primary.address)
      switch_primary(group, next, step);
    group.for_each_peer([&](Peer& peer) { drop_links(peer, step); });
    group.sentinels_min = std::min(group.settings.quorum, quorum::majority(group.electorate()));
    group.is_incomplete_told = false;
    group.replicas.clear();
    group.sentinels.clear();
    group.opinions.forget_all();
    group.failover = {};
    group.agreed_down_since.reset();
    group.primary =
        Peer(self_.next_peer(), Peer::Kind::primary, Address(group.primary.address), step.now);
    step.announce(Level::warning, "+reset-master", group);
    self_.promises.make();
  }
  end_step(step);
  return count;
}

quorum::Promises::Number Sentinel::save(Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this);
  Step step{advance_clock(now, out), self_, out};
  const auto number = self_.promises.make();
  end_step(step);
  return number;
}

void Sentinel::configure(const Configuration& general, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this);
  Step step{advance_clock(now, out), self_, out};
  const bool is_new_user = general.user != self_.user || general.password != self_.password;
  general_ = general;
  follow_general();
  if (is_new_user)
    for (Group& group : groups_)
      for (Peer& peer : group.sentinels) drop_links(peer, step);
  self_.promises.make();
  end_step(step);
}

}  // namespace banyan::sentinel

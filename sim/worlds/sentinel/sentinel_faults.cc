// Single faults of the servers and the network, each with its own check.
#include <fmt/format.h>

#include "sim/worlds/sentinel/sentinel_scenario.h"

namespace banyan::sim {
namespace {

using sentinel::Periods;

constexpr Duration kDeath = 3s;
constexpr std::uint64_t kMarker = 1;

}  // namespace

// A write that all servers have. Returns the primary; 0 after a failure.
HostId SentinelScenario::write_everywhere() {
  // TILT, and the pause after an attempt that failed, are over.
  go_on(std::max<Duration>(Periods{}.tilt, 2 * settings_.failover_timeout));
  wait_for("the group does not stay as it was agreed", kStable);
  if (!checker_.failure().empty()) return 0;
  const HostId primary = *agreed_primary();
  for (const auto& node : data_) node->save();
  data_node(primary).write_marker(kMarker);
  go_on(1s);
  return agreed_primary() == primary ? primary : 0;
}

void SentinelScenario::expect_marker() {
  for (const auto& node : data_)
    if (node->host() != dead_ && node->marker() != kMarker)
      checker_.fail(fmt::format("{} has lost a write that all servers had", node->host()));
}

void SentinelScenario::lose_power(HostId host) {
  for (HostId other = 1; other <= host_count(); ++other) {
    wires_.cut(host, other);
    wires_.cut(other, host);
  }
  dead_ = host;
  crash(host);
}

void SentinelScenario::come_back_changed() {
  const double draw = rng_.unit();
  if (draw < 0.4) return return_with_less();
  if (draw < 0.7) return give_address_to_stranger();
  draw < 0.85 ? return_in_the_worst_order() : return_after_the_successor();
}

// All servers stop, and `first` is alone for a while.
void SentinelScenario::restart_all(HostId first, Start how) {
  for (const auto& node : data_) crash(node->host());
  is_supervised_ = false;
  go_on(500ms);
  data_node(first).start(how);
  go_on(3s);
}

void SentinelScenario::return_in_the_worst_order() {
  const HostId primary = write_everywhere();
  if (primary == 0) return;
  restart_all(primary % data_count_ + 1, Start::from_snapshot);
  is_supervised_ = true;
  wait_for("the group does not recover when a replica returns first", 30s);
  expect_marker();
}

// The only good copy that runs is a former primary, which has missed its failover.
void SentinelScenario::return_after_the_successor() {
  const HostId old = write_everywhere();
  if (old == 0) return;
  crash(dead_ = old);
  wait_for("the dead primary is not replaced", 30s);
  const auto successor = agreed_primary();
  if (!successor) return;
  data_node(*successor).is_idle = true;  // after a write it would keep its role
  restart_all(*successor, Start::from_snapshot);
  data_node(std::exchange(dead_, 0)).start(Start::as_it_was);
  go_on(20s);
  data_node(*successor).is_idle = false;
  is_supervised_ = true;
  wait_for("the group does not recover when a successor returns with less", 30s);
  expect_marker();
}

void SentinelScenario::return_with_less() {
  const HostId primary = write_everywhere();
  if (primary == 0) return;
  lose_power(primary);
  go_on(std::chrono::milliseconds(rng_.between(100, 4000)));
  wires_.heal();
  data_node(primary).start(rng_.chance(0.5) ? Start::blank : Start::from_snapshot);
  dead_ = 0;
  wait_for("the group does not recover when its primary returns with less", 30s);
  expect_marker();
}

void SentinelScenario::give_address_to_stranger() {
  const HostId primary = write_everywhere();
  if (primary == 0) return;
  dead_ = rng_.chance(0.5) ? primary : static_cast<HostId>(rng_.between(1, data_count_));
  DataNode& node = data_node(dead_);
  crash(dead_);
  go_on(std::chrono::milliseconds(rng_.between(50, 1000)));
  node.start(Start::stranger);
  const std::uint64_t role_changes = node.role_changes;
  go_on(20s);
  wait_for("the group does not go on beside a stranger", 20s);
  if (agreed_primary() == dead_) checker_.fail("a stranger is named as the primary");
  if (node.role_changes != role_changes) checker_.fail("a stranger was given orders");
  expect_marker();
  crash(std::exchange(dead_, 0));
  wait_for("a member does not get its place back from a stranger", 30s);
}

// Its machine goes on acknowledging, so only the timeout can replace it.
void SentinelScenario::freeze_primary() {
  const auto primary = agreed_primary();
  if (!primary || settings_.has_own_timeout() || settings_.preferred_primary.port != 0) return;
  wires_.freeze(*primary, 20s);
  go_on(20s);
  wait_for("the group does not recover when its primary thaws", kStable);
  if (checker_.failure().empty() && agreed_primary() != primary)
    checker_.fail("a primary that was frozen for less than the timeout has lost its role");
}

// With leases, a restarted primary must first ask the Sentinels which server is the primary, and
// may lose the role.
void SentinelScenario::restart_primary_at_once() {
  const auto primary = agreed_primary();
  if (!primary || lease_ > 0s || settings_.preferred_primary.port != 0) return;
  dead_ = *primary;
  crash(dead_);
  go_on(100ms);
  data_[static_cast<std::size_t>(dead_ - 1)]->start(Start::as_it_was);
  dead_ = 0;
  wait_for("the group does not recover when its primary is restarted", kStable + 20s);
  if (checker_.failure().empty() && agreed_primary() != primary)
    checker_.fail("a primary that was restarted at once has lost its role");
}

Duration SentinelScenario::replace_dead_primary() {
  const auto old = agreed_primary();
  if (!old) checker_.fail("the group does not stay as it was agreed");
  if (!checker_.failure().empty()) return {};
  data_[static_cast<std::size_t>(rng_.below(data_.size()))]->priority = 0;
  // They learn of it; TILT, and the pause after an attempt that failed, are over.
  go_on(std::max<Duration>(Periods{}.tilt, 2 * settings_.failover_timeout));
  dead_ = *old;
  const bool has_timeout = settings_.has_own_timeout();
  has_timeout ? crash(dead_) : lose_power(dead_);
  const Instant died = scheduler_.now();
  const Instant limit =
      died + std::max(has_timeout ? settings_.down_after : Duration{}, lease_) + kDeath;
  const auto promoted = [&]() -> DataNode* {
    for (const auto& node : data_)
      if (node->host() != dead_ && node->acknowledges()) return node.get();
    return nullptr;
  };
  while (!promoted() && checker_.failure().empty()) {
    moment();
    if (scheduler_.now() > limit) checker_.fail("no replica replaces the dead primary in time");
  }
  if (!checker_.failure().empty()) return {};
  const Duration outage = scheduler_.now() - died;
  for (const auto& node : data_)
    if (node->host() != dead_ && node->priority != 0 && node->offset() > promoted()->offset() + 300)
      checker_.fail(fmt::format("{} has more data than the new primary", node->host()));
  if (promoted()->priority == 0) checker_.fail("a replica of priority 0 was promoted");
  wait_for("the replicas do not follow the new primary", settings_.failover_timeout + 20s);
  dead_ = 0;
  wires_.heal();
  wait_for("the old primary does not become a replica", 30s);
  return outage;
}

// Its links close and new ones are refused, as if it had ended. LeaseChecker sees two primaries.
void SentinelScenario::end_tcp_proxy() {
  const auto primary = agreed_primary();
  if (!primary || !data_node(*primary).is_behind_proxy) return;
  note(fmt::format("-- the TCP proxy of {} ends", *primary));
  for (HostId other = 1; other <= host_count(); ++other)
    if (other != *primary) wires_.wall(*primary, other);
  go_on(10s);
  wires_.heal();
  wait_for("the group does not recover when a TCP proxy restarts",
           2 * settings_.failover_timeout + 20s);
}

// As when a switch restarts.
void SentinelScenario::cut_everybody_off() {
  if (settings_.has_own_timeout() || settings_.preferred_primary.port != 0) return;
  const HostId primary = write_everywhere();
  if (primary == 0) return;
  note("-- everybody is cut off");
  for (HostId from = 1; from <= host_count(); ++from)
    for (HostId to = 1; to <= host_count(); ++to) wires_.cut(from, to);
  go_on(std::chrono::milliseconds(rng_.between(1000, 10'000)));
  wires_.heal();
  wait_for("the group does not recover when everybody was cut off", kStable);
  if (checker_.failure().empty() && agreed_primary() != primary)
    checker_.fail("the primary has lost its role because everybody was cut off");
}

}  // namespace banyan::sim

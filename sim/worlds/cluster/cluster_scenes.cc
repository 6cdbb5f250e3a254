#include "sim/worlds/cluster/cluster_scenes.h"

#include <fmt/format.h>

namespace banyan::sim {
namespace {

using cluster::Slot;

constexpr Duration kEarlyFailoverMax = 3s;

void isolate(const ClusterStage& stage, const ClusterHost& host) {
  for (const auto& other : stage.hosts) {
    stage.wires.cut(host.host(), other->host());
    stage.wires.cut(other->host(), host.host());
  }
}

class Scenes {
 public:
  explicit Scenes(const ClusterStage& stage) : stage_(stage) {}

  Duration play() {
    stage_.rng.chance(0.5) ? change_all_addresses() : return_empty();
    if (stage_.settings.watches) stage_.rng.chance(0.4) ? spare_primary() : cut_primary_off();
    return replace_dead_primary();
  }

 private:
  // Two owners, of which one may have got all slots of a third, cannot do without each other.
  bool is_replaceable(const ClusterHost& host) const {
    return host.state().self().is_voter() && host.state().voters() > 2 &&
           std::ranges::any_of(stage_.hosts, [&](const auto& other) {
             return other->state().self().primary == host.id();
           });
  }

  // nullptr: there is none, or the world has failed already.
  ClusterHost* find_replaceable() {
    const auto found =
        std::ranges::find_if(stage_.hosts, [&](const auto& host) { return is_replaceable(*host); });
    return found == stage_.hosts.end() || !stage_.checker.failure().empty() ? nullptr
                                                                            : found->get();
  }

  static Slot first_slot(const ClusterHost& host) {
    return host.state().self().slots.ranges()[0].first;
  }

  Duration wait_for_heir(const ClusterHost& old, Slot slot, Duration limit) {
    const Instant began = stage_.scheduler.now();
    const auto is_served = [&] {
      return std::ranges::any_of(stage_.hosts, [&](const auto& host) {
        return host.get() != &old && host->is_running() &&
               host->core().serves(slot, stage_.scheduler.now());
      });
    };
    while (stage_.checker.failure().empty() && !is_served()) {
      stage_.moment();
      if (stage_.scheduler.now() - began > limit)
        stage_.checker.fail("no replica replaces the primary in time");
    }
    return stage_.scheduler.now() - began;
  }

  // The addresses are new ones, or the old ones in another order.
  void change_all_addresses() {
    if (!stage_.checker.failure().empty()) return;
    const auto count = static_cast<HostId>(stage_.hosts.size());
    const auto shift = static_cast<HostId>(stage_.rng.between(1, count - 1));
    const HostId beyond = stage_.rng.chance(0.5) ? 100 : 0;
    stage_.note(fmt::format("-- all addresses change by {} and {}", shift, beyond));
    for (const auto& host : stage_.hosts) {
      host->stop();
      host->place = (host->place - 1 + shift) % count + 1 + beyond;
    }
    stage_.wait_for("the nodes do not find each other again", stage_.settings.node_timeout + 15s);
  }

  // A primary restarts without its data. As after a loss of power, its replicas do not notice that
  // their connections are dead.
  void return_empty() {
    ClusterHost* primary = find_replaceable();
    if (!primary) return;
    stage_.note(fmt::format("-- {} returns without its data", primary->host()));
    const Slot slot = first_slot(*primary);
    primary->stop();
    primary->data() = {.offset = 1, .is_lost = true};
    for (const auto& host : stage_.hosts) host->data().asks_at = stage_.scheduler.now() + 60s;
    wait_for_heir(*primary, slot, 7s);
    stage_.wait_for("the cluster does not recover from an empty primary",
                    4 * stage_.settings.node_timeout + 10s);
  }

  // Neither its own freeze nor one of the voters or of its replicas may cost a primary its slots.
  void spare_primary() {
    ClusterHost* primary = find_replaceable();
    if (!primary) return;
    const std::uint64_t wins = stage_.checker.wins(), kind = stage_.rng.below(4);
    const Duration length = stage_.settings.node_timeout / 2;
    const Slot slot = first_slot(*primary);
    stage_.note(fmt::format("-- {} is to keep its slots in case {}", primary->host(), kind));
    for (const auto& host : stage_.hosts) {
      const bool is_self = host.get() == primary;
      const bool is_replica = host->state().self().primary == primary->id();
      if (kind == 0 ? is_self : kind == 1 ? !is_self && !is_replica : kind == 2 && is_replica)
        stage_.wires.freeze(host->host(), length);
      if (kind == 3 && is_replica) stage_.wires.cut(primary->host(), host->host());
    }
    for (const Instant end = stage_.scheduler.now() + length; stage_.scheduler.now() < end;) {
      stage_.moment();
      if (kind != 0 && !primary->core().serves(slot, stage_.scheduler.now()))
        stage_.checker.fail("a primary stops although its replicas or its voters answer");
    }
    stage_.wires.heal();
    stage_.wait_for("the cluster does not recover from a freeze", 2 * stage_.settings.node_timeout);
    if (stage_.checker.wins() > wins)
      stage_.checker.fail("a replica took over from a primary that lives");
  }

  // The primary may reach the voters again just when its replica has won, but has not told them.
  void cut_primary_off() {
    ClusterHost* primary = find_replaceable();
    if (!primary) return;
    stage_.note(fmt::format("-- {} is cut off, and goes on running", primary->host()));
    const Slot slot = first_slot(*primary);
    std::vector<ClusterHost*> replicas;
    for (const auto& host : stage_.hosts)
      if (host->state().self().primary == primary->id()) replicas.push_back(host.get());
    isolate(stage_, *primary);
    if (stage_.rng.chance(0.5)) {
      wait_for_heir(*primary, slot, kEarlyFailoverMax);
    } else {
      for (ClusterHost* replica : replicas) replica->habits.sync_mean = 700ms;
      const std::uint64_t wins = stage_.checker.wins();
      for (int i = 0; i < 100 && stage_.checker.wins() == wins; ++i) stage_.moment();
      stage_.wires.heal();
      for (const ClusterHost* replica : replicas) {
        stage_.wires.cut(primary->host(), replica->host());
        stage_.wires.cut(replica->host(), primary->host());
      }
      for (int i = 0; i < 100; ++i) stage_.moment();
    }
    stage_.heal();
    stage_.wait_for("the cluster does not recover from a cut",
                    4 * stage_.settings.node_timeout + 10s);
  }

  // A replica of another shard is restarted at the address of the dead primary.
  bool take_address(ClusterHost& dead) {
    const auto stranger = std::ranges::find_if(stage_.hosts, [&](const auto& host) {
      return host->is_running() && !host->state().self().is_primary() &&
             host->state().self().primary != dead.id();
    });
    if (stranger == stage_.hosts.end()) return false;
    stage_.note(fmt::format("-- {} gets the address of {}", (*stranger)->host(), dead.host()));
    (*stranger)->stop();
    (*stranger)->place = std::exchange(dead.place, 250);
    isolate(stage_, dead);
    return true;
  }

  Duration replace_dead_primary() {
    ClusterHost* victim = find_replaceable();
    if (!victim) return {};
    const Slot slot = first_slot(*victim);
    stage_.dead = victim->host();
    stage_.note(fmt::format("-- {} dies for good", stage_.dead));
    if (stage_.settings.watches && stage_.rng.chance(0.7)) {
      lose_power(stage_, *victim);
      return wait_for_heir(*victim, slot, kEarlyFailoverMax);
    }
    victim->stop();
    if (stage_.rng.chance(0.7)) return wait_for_heir(*victim, slot, 1s);
    stage_.moment();  // the links break
    const bool is_taken = take_address(*victim);
    return wait_for_heir(*victim, slot, is_taken ? 2 * stage_.settings.node_timeout + 3s : 1s);
  }

  const ClusterStage& stage_;
};

}  // namespace

void lose_power(const ClusterStage& stage, ClusterHost& host) {
  stage.note(fmt::format("-- {} loses its power", host.host()));
  isolate(stage, host);
  host.stop();
}

Duration play_scenes(const ClusterStage& stage) { return Scenes(stage).play(); }

}  // namespace banyan::sim

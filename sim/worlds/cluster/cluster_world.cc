#include "sim/worlds/cluster/cluster_world.h"

#include <fmt/format.h>

#include <deque>

#include "sim/kernel/faults.h"
#include "sim/worlds/cluster/cluster_scenes.h"

namespace banyan::sim {
namespace {

using namespace cluster;

constexpr Duration kMoment = 50ms;
constexpr Duration kCalm = 5s, kTrouble = 40s, kSettled = 3s;
constexpr std::size_t kLinesKept = 200;

// Hosts 1 … p are primaries at first, the others their replicas.
class Scenario {
 public:
  Scenario(std::uint64_t seed, bool trace)
      : trace_(trace),
        rng_(seed),
        primaries_(draw_size()),
        hosts_count_(primaries_ *
                     (1 + static_cast<HostId>(rng_.between(1, primaries_ > 5 ? 1 : 2)))),
        scheduler_(trace),
        wires_(scheduler_, rng_, static_cast<std::size_t>(hosts_count_ + 1)),
        checker_(scheduler_, hosts_) {
    settings_.node_timeout = std::chrono::milliseconds(rng_.between(1000, 3000));
    settings_.watches = hosts_count_ <= 12 && rng_.chance(0.4);
    if (settings_.watches) settings_.node_timeout += 8s;
    if (hosts_count_ > 12) settings_.node_timeout *= hosts_count_ / 6;
    scheduler_.run_next(Instant(1000s));
    for (HostId id = 1; id <= hosts_count_; ++id) {
      hosts_.push_back(std::make_unique<ClusterHost>(
          scheduler_, wires_, rng_, hosts_,
          [this](ClusterHost& actor, const Action& action) { hear(actor, action); }));
      hosts_.back()->settings = settings_;
      hosts_.back()->settings.labels.hostname = hosts_.back()->name();
      hosts_.back()->start();
    }
  }

  Result<ClusterReport> run() {
    give_birth();
    const std::uint64_t wins = checker_.wins();
    disturb_briefly();
    go_on(kCalm);
    if (checker_.wins() > wins) checker_.fail("a replica took over though nothing was wrong");
    wires_.heal();
    draw_trouble();
    is_troubled_ = true;
    go_on(kTrouble);
    is_troubled_ = false;
    heal();
    if (is_moving_) {
      go_on(8 * settings_.node_timeout);
      assign_lost_slots();
    }
    wait_for("the cluster has not recovered", 8 * settings_.node_timeout + 30s);
    checker_.settle();
    hand_over();
    const Duration outage = play_scenes(stage());
    if (checker_.failure().empty())
      return ClusterReport{scheduler_.hash(), checker_.wins(), outage, settings_.node_timeout};
    return fail(checker_.failure() + "\n" + describe());
  }

 private:
  using NodeId = cluster::NodeId;  // the simulator has one, too

  HostId draw_size() {
    if (rng_.chance(0.01)) return static_cast<HostId>(rng_.between(10, 30));
    return static_cast<HostId>(rng_.chance(0.1) ? rng_.between(4, 6) : 3);
  }
  ClusterHost& at(HostId id) { return *hosts_.at(static_cast<std::size_t>(id - 1)); }
  ClusterHost& any_host() { return at(static_cast<HostId>(rng_.between(1, hosts_count_))); }

  ClusterStage stage() {
    return {
        .rng = rng_,
        .scheduler = scheduler_,
        .wires = wires_,
        .hosts = hosts_,
        .checker = checker_,
        .settings = settings_,
        .dead = dead_,
        .note = [this](const std::string& text) { note(text); },
        .moment = [this] { moment(); },
        .heal = [this] { heal(); },
        .wait_for = [this](const std::string& what, Duration length) { wait_for(what, length); }};
  }

  void give_birth() {
    for (HostId id = 2; id <= hosts_count_; ++id)
      at(1).order([&](Cluster& core, Time now, Actions& out) {
        (void)core.meet(bus_address(id), now, out);
      });
    const auto share = static_cast<Slot>(kClusterSlots / static_cast<std::size_t>(primaries_));
    for (HostId id = 1; id <= primaries_; ++id) {
      SlotSet slots;
      const auto first = static_cast<Slot>((id - 1) * share);
      slots.add(
          {first, static_cast<Slot>(id == primaries_ ? kClusterSlots - 1 : first + share - 1U)});
      at(id).order([&](Cluster& core, Time now, Actions& out) {
        if (!core.add_slots(slots, now, out)) checker_.fail("slots cannot be assigned");
      });
    }
    const auto all_met = [&] {
      return std::ranges::all_of(hosts_, [&](const auto& host) {
        const auto& nodes = host->state().nodes;
        return nodes.size() == hosts_.size() &&
               std::ranges::none_of(nodes, [](const auto& n) { return n.second.has(kHandshake); });
      });
    };
    const Instant limit = scheduler_.now() + 4 * settings_.node_timeout + 10s;
    while (!all_met() && checker_.failure().empty()) {
      if (scheduler_.now() > limit) checker_.fail("the nodes do not all meet");
      moment();
    }
    for (HostId id = primaries_ + 1; id <= hosts_count_; ++id)
      at(id).order([&](Cluster& core, Time now, Actions& out) {
        (void)core.replicate(at((id - 1) % primaries_ + 1).id(), false, now, out);
      });
    for (HostId id = 2 * primaries_ + 1; id <= hosts_count_; ++id)
      if (rng_.chance(0.3)) chain(at(id), at(id - primaries_));
    wait_for("the cluster is not born", 4 * settings_.node_timeout + 20s);
  }

  // One replica takes its data from another.
  void chain(ClusterHost& replica, ClusterHost& feeder) {
    if (&replica == &feeder || !replica.is_running() || replica.state().self().is_primary()) return;
    note(fmt::format("-- {} is to take its data from {}", replica.host(), feeder.host()));
    replica.order([&](Cluster& core, Time now, Actions& out) {
      (void)core.replicate(feeder.id(), false, now, out);
    });
  }

  void hear(ClusterHost& actor, const Action& action) {
    checker_.hear(actor, action);
    const auto* log = std::get_if<LogLine>(&action);
    if (log) note(fmt::format("{} {}", actor.host(), log->text));
  }

  void note(const std::string& text) {
    const double seconds =
        std::chrono::duration<double>(scheduler_.now().time_since_epoch()).count();
    lines_.push_back(fmt::format("{:.3f} {}", seconds, text));
    if (trace_) fmt::print("{}\n", lines_.back());
    if (lines_.size() > kLinesKept) lines_.pop_front();
  }

  void go_on(Duration length) {
    const Instant end = scheduler_.now() + length;
    while (scheduler_.now() < end && checker_.failure().empty()) moment();
  }

  void moment() {
    const Instant end = scheduler_.now() + kMoment;
    while (scheduler_.run_next(end)) continue;
    for (const auto& host : hosts_) {
      host->live(last_term_);
      give_up_waiting(*host);
    }
    checker_.look();
    if (is_troubled_) trouble();
    for (const auto& host : hosts_)
      if (!host->is_running() && host->host() != dead_ && (!is_troubled_ || happens(0.3)))
        host->start();
  }

  // What is no reason for a failover.
  void disturb_briefly() {
    ClusterHost& victim = any_host();
    const HostId other = any_host().host();
    switch (rng_.below(4)) {
      case 0:
        note(fmt::format("-- {} is restarted at once", victim.host()));
        return victim.stop();  // it starts in the next moment
      case 1:
        note(fmt::format("-- a firewall parts {} and {}", victim.host(), other));
        return other == victim.host() ? void() : wires_.wall(victim.host(), other);
      case 2:
        note(fmt::format("-- {} is busy for a while", victim.host()));
        return wires_.freeze(victim.host(), settings_.node_timeout / 3);
      default:
        return;
    }
  }

  // ---- Trouble.
  void draw_trouble() {
    const auto maybe = [&](double most) { return rng_.chance(0.6) ? rng_.unit() * most : 0; };
    crashes_per_s_ = maybe(0.3);
    freezes_per_s_ = maybe(0.3);
    cuts_per_s_ = maybe(0.5);
    jumps_per_s_ = maybe(0.2);
    orders_per_s_ = maybe(0.3);
    is_forcing_ = rng_.chance(0.2);
    is_moving_ = rng_.chance(0.4);
    wires_.set_delay_mean(draw_exponential(rng_, 5ms));
    for (const auto& host : hosts_) {
      host->habits.sync_mean =
          draw_exponential(rng_, rng_.chance(0.2) ? Duration(500ms) : Duration(10ms));
      host->habits.disk_failure = maybe(0.5);
      host->habits.crash = rng_.chance(0.5) ? rng_.unit() * 0.0005 : 0;
    }
  }

  bool happens(double per_s) {
    return rng_.chance(per_s * std::chrono::duration<double>(kMoment).count());
  }

  void trouble() {
    if (happens(crashes_per_s_)) {
      ClusterHost& host = any_host();
      note(fmt::format("-- {} dies", host.host()));
      host.stop();
    }
    if (happens(freezes_per_s_)) {
      const HostId id = any_host().host();
      note(fmt::format("-- {} freezes", id));
      wires_.freeze(id, draw_exponential(rng_, 2 * settings_.node_timeout));
    }
    if (happens(cuts_per_s_)) cut();
    if (settings_.watches && happens(crashes_per_s_)) lose_power(stage(), any_host());
    if (happens(0.2)) wires_.heal();
    if (happens(jumps_per_s_)) any_host().wall_offset_ms = rng_.between(-86'400'000, 86'400'000);
    if (happens(orders_per_s_) && any_host().is_running()) give_order(any_host());
  }

  void cut() {
    if (rng_.chance(0.5)) return wires_.cut(any_host().host(), any_host().host());
    const HostId alone = any_host().host();
    note(fmt::format("-- {} is cut off", alone));
    for (HostId other = 1; other <= hosts_count_; ++other) {
      wires_.cut(alone, other);
      if (rng_.chance(0.8)) wires_.cut(other, alone);
    }
  }

  void give_order(ClusterHost& host) {
    if (!host.is_running()) return;
    const std::uint64_t kind = rng_.below(is_moving_ ? 3 : 2);
    if (kind == 2)
      return rng_.chance(0.5) ? move_slot(host, any_host()) : grant_slots(host, any_host());
    if (rng_.chance(0.2)) return chain(host, any_host());
    host.order([&](Cluster& core, Time now, Actions& out) {
      if (kind == 1) return (void)core.bump_epoch(now, out);
      auto how = HandoverKind::agreed;
      if (is_forcing_ && rng_.chance(0.5)) {
        how = rng_.chance(0.5) ? HandoverKind::forced : HandoverKind::takeover;
        checker_.on_forced();
      }
      note(fmt::format("-- {} is ordered to take over", host.host()));
      (void)core.fail_over(how, now, out);
    });
  }

  // As redis-cli does it, all at once.
  void move_slot(ClusterHost& from, ClusterHost& to) {
    if (&from == &to || !to.is_running() || from.state().self().slots.empty()) return;
    checker_.on_moved();
    const Slot slot = from.state().self().slots.ranges()[0].last;
    checker_.on_moved_by_key(slot);
    note(fmt::format("-- slot {} moves from {} to {}", slot, from.host(), to.host()));
    const auto order = [&](ClusterHost& host, SetSlotAction what, const NodeId& other) {
      bool is_done = false;
      if (host.is_running())
        host.order([&](Cluster& core, Time now, Actions& out) {
          is_done = core.set_slot(slot, what, other, false, now, out).has_value();
        });
      return is_done;
    };
    if (order(to, SetSlotAction::importing, from.id()) &&
        order(from, SetSlotAction::migrating, to.id()) && order(to, SetSlotAction::node, to.id()))
      order(from, SetSlotAction::node, to.id());
  }

  // As CLUSTER MIGRATESLOTS ends, when the target has everything.
  void grant_slots(ClusterHost& from, ClusterHost& to) {
    if (&from == &to || !to.is_running() || from.state().self().slots.empty()) return;
    checker_.on_moved();
    const auto ranges = from.state().self().slots.ranges();
    SlotSet slots;
    slots.add(rng_.chance(0.2) ? ranges[0] : SlotSet::Range{ranges[0].first, ranges[0].first});
    note(fmt::format("-- {} slots from {} on are granted by {} to {}", slots.count(),
                     ranges[0].first, from.host(), to.host()));
    bool is_done = false;
    to.order([&](Cluster& core, Time now, Actions& out) {
      is_done = core.expect_grant(slots, from.id(), now, out).has_value();
    });
    if (is_done) checker_.on_copied(ranges[0].first, from, to);
    if (is_done && from.is_running())
      from.order([&](Cluster& core, Time now, Actions& out) {
        (void)core.grant(slots, to.id(), now, out);
      });
    disturb(from, to);
  }

  // Two nodes in the moment in which they depend on each other.
  void disturb(ClusterHost& one, ClusterHost& other) {
    ClusterHost& victim = rng_.chance(0.5) ? one : other;
    const std::uint64_t kind = rng_.below(5);
    const Duration delay = draw_exponential(rng_, 5ms);
    if (kind < 3)
      wires_.later(victim.host(), delay, [this, &victim, &one, &other, kind] {
        if (!is_troubled_) return;  // the victim was frozen till now
        note(fmt::format("-- {} is disturbed", victim.host()));
        if (kind == 0) return victim.stop();
        if (kind == 1) return wires_.freeze(victim.host(), 2 * settings_.node_timeout);
        wires_.cut(one.host(), other.host());
        wires_.cut(other.host(), one.host());
      });
  }

  void give_up_waiting(ClusterHost& host) {
    if (!host.is_running() || host.state().expected.slots.empty() || !happens(0.5)) return;
    host.order(
        [](Cluster& core, Time now, Actions& out) { (void)core.expect_grant({}, {}, now, out); });
  }

  // Slots that were moved key by key to a node that had lost its place: a person must see to them.
  void assign_lost_slots() {
    SlotSet owned;
    ClusterHost* owner = nullptr;
    for (const auto& host : hosts_) {
      if (!host->is_running()) return;
      const Node& me = host->state().self();
      if (me.is_voter()) owner = host.get();
      me.slots.for_each([&](Slot slot) { owned.add(slot); });
    }
    SlotSet lost;
    for (Slot slot = 0; slot < kClusterSlots; ++slot)
      if (!owned.has(slot)) lost.add(slot);
    if (owner && !lost.empty() && is_moving_)
      owner->order([&](Cluster& core, Time now, Actions& out) {
        lost.for_each([&](Slot slot) {
          (void)core.set_slot(slot, SetSlotAction::node, owner->id(), false, now, out);
        });
      });
  }

  void heal() {
    note("-- healed");
    wires_.heal();
    wires_.set_delay_mean(500us);
    for (const auto& host : hosts_) {
      wires_.freeze(host->host(), 0us);
      host->habits = {};
    }
  }

  // ---- Liveness.
  std::string disagreement() const {
    std::map<NodeId, const Node*> owners;  // by themselves
    std::set<Epoch> epochs;
    std::size_t slots = 0;
    for (const auto& host : hosts_) {
      if (host->host() == dead_) continue;
      if (!host->is_running()) return fmt::format("{} is down", host->host());
      const State& state = host->state();
      if (!state.is_ok) return fmt::format("{} finds the cluster down", host->host());
      if (!state.promises.all_kept()) return fmt::format("{} waits for its disk", host->host());
      for (const auto& [id, node] : state.nodes)
        if (id != state.id && !node.is_connected)
          return fmt::format("{} lacks a link", host->host());
      const Node& me = state.self();
      if (!me.is_voter()) continue;
      owners.emplace(host->id(), &me);
      slots += me.slots.count();
      if (!epochs.insert(me.config_epoch).second) return "two owners have one epoch";
    }
    if (slots != kClusterSlots) return fmt::format("{} slots are owned", slots);
    for (const auto& host : hosts_) {
      if (host->host() == dead_) continue;
      const State& state = host->state();
      for (const auto& [id, mine] : owners)
        if (!state.find(id) || state.find(id)->slots != mine->slots)
          return fmt::format("{} disagrees on the slots of another", host->host());
      const Node& me = state.self();
      if (me.is_primary()) continue;
      if (!owners.contains(me.primary)) return fmt::format("{} follows no owner", host->host());
      if (!host->data().is_whole) return fmt::format("{} has no whole copy", host->host());
      const auto primary =
          std::ranges::find(hosts_, me.primary, [](const auto& h) { return h->id(); });
      if ((*primary)->state().open_slots != state.open_slots)
        return fmt::format("{} does not know which slots its primary moves", host->host());
    }
    return {};
  }

  // It must hold for a while: a moment of agreement may be chance.
  void wait_for(const std::string& what, Duration length) {
    const Instant limit = scheduler_.now() + length;
    Instant since = scheduler_.now();
    while (checker_.failure().empty() && scheduler_.now() - since < kSettled) {
      moment();
      const std::string why = disagreement();
      if (why.empty()) continue;
      since = scheduler_.now();
      if (since > limit) checker_.fail(what + ": " + why);
    }
  }

  // Without faults, a replica that asks for a handover gets it at once.
  void hand_over() {
    if (!checker_.failure().empty()) return;
    const auto heir = std::ranges::find_if(hosts_, [](const auto& host) {
      return !host->state().self().is_primary() && host->data().is_whole;
    });
    if (heir == hosts_.end()) return;
    note(fmt::format("-- {} is to take over, and nothing is wrong", (*heir)->host()));
    (*heir)->order([&](Cluster& core, Time now, Actions& out) {
      if (!core.fail_over(HandoverKind::agreed, now, out)) checker_.fail("a handover is refused");
    });
    const Instant limit = scheduler_.now() + 1s;
    while (checker_.failure().empty() && !(*heir)->core().serves()) {
      moment();
      if (scheduler_.now() > limit) checker_.fail("a handover fails though nothing is wrong");
    }
    wait_for("the cluster does not accept a handover", 4 * settings_.node_timeout + 10s);
  }

  std::string describe() const {
    std::string text;
    for (const std::string& line : lines_) text += line + '\n';
    for (const auto& host : hosts_) {
      text += fmt::format("{} {}: term {}, offset {}, whole {}\n", host->host(), host->id().text(),
                          host->data().term, host->data().offset, host->data().is_whole);
      if (!host->is_running()) continue;
      const Configuration known = host->core().configuration({scheduler_.now(), 0});
      for (const KnownNode& node : known.nodes) text += "    " + describe_node(known, node) + '\n';
    }
    return text;
  }

  const bool trace_;
  Rng rng_;
  const HostId primaries_, hosts_count_;
  Scheduler scheduler_;
  Wires wires_;
  ClusterHost::All hosts_;
  ClusterChecker checker_;
  Settings settings_;
  std::deque<std::string> lines_;
  std::uint64_t last_term_ = 0;
  HostId dead_ = 0;  // stays so
  bool is_troubled_ = false, is_forcing_ = false, is_moving_ = false;
  double crashes_per_s_ = 0, freezes_per_s_ = 0, cuts_per_s_ = 0, jumps_per_s_ = 0,
         orders_per_s_ = 0;
};

}  // namespace

Result<ClusterReport> run_cluster_world(std::uint64_t seed, bool trace) {
  return Scenario(seed, trace).run();
}

}  // namespace banyan::sim

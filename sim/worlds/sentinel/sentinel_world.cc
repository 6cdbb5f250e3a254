#include "sim/worlds/sentinel/sentinel_world.h"

#include <fmt/format.h>

#include "sim/kernel/faults.h"
#include "sim/worlds/sentinel/sentinel_checker.h"
#include "sim/worlds/sentinel/sentinel_data.h"
#include "sim/worlds/sentinel/sentinel_leases.h"

namespace banyan::sim {
namespace {

using namespace sentinel;
using Start = DataNode::Start;

constexpr Duration kMoment = 50ms;
constexpr Duration kCalm = 20s, kTrouble = 120s, kDeath = 3s;
constexpr Duration kStable = 8s;
constexpr Duration kTilted = 60s;  // a Sentinel in TILT does nothing for 30 s
constexpr std::size_t kLinesKept = 200;
constexpr std::uint64_t kMarker = 1;

// Hosts 1 … d are servers of data, the rest Sentinels.
class Scenario {
 public:
  Scenario(std::uint64_t seed, bool trace)
      : trace_(trace),
        rng_(seed),
        data_count_(static_cast<HostId>(rng_.between(3, 5))),
        sentinel_count_(static_cast<HostId>(rng_.between(3, 5))),
        scheduler_(trace),
        wires_(scheduler_, rng_, static_cast<std::size_t>(data_count_ + sentinel_count_ + 1)),
        checker_(scheduler_, static_cast<std::size_t>(sentinel_count_)),
        leases_(scheduler_, wires_) {
    settings_ = {.name = "mymaster",
                 .quorum = quorum::majority(static_cast<std::size_t>(sentinel_count_)),
                 .down_after = std::chrono::milliseconds(rng_.between(1000, 4000)),
                 .failover_timeout = std::chrono::seconds(rng_.between(5, 20)),
                 .parallel_syncs = static_cast<int>(rng_.between(1, 3)),
                 .is_down_if_refused = rng_.chance(0.5)};
    if (rng_.chance(0.3)) settings_.preferred_primary = address_of(1);
    if (rng_.chance(0.7)) lease_ = std::chrono::milliseconds(rng_.between(300, 3000));
    are_ours_ = lease_ > 0s || rng_.chance(0.7);
    if (lease_ > 0s && settings_.is_down_if_refused && rng_.chance(0.5))
      settings_.down_after = GroupSettings::kDownAfter;
    scheduler_.run_next(Instant(1000s));
    for (HostId host = 1; host <= data_count_; ++host)
      data_.push_back(std::make_unique<DataNode>(scheduler_, wires_, rng_, host,
                                                 host == 1 ? std::nullopt : std::optional(1),
                                                 DataNode::Make{are_ours_, lease_}));
    add_sentinels();
  }

  Result<SentinelReport> run() {
    go_on(kCalm);
    if (checker_.role_commands() > 0) checker_.fail("a role was changed though nothing was wrong");
    draw_trouble();
    is_troubled_ = true;
    go_on(kTrouble);
    is_troubled_ = false;
    heal();
    wait_for("the group has not recovered", 2 * settings_.failover_timeout + 20s);
    restart_primary_at_once();
    if (are_ours_) come_back_changed();
    freeze_primary();
    const Duration outage = replace_dead_primary();
    if (checker_.failure().empty())
      return SentinelReport{scheduler_.hash(), checker_.promotions(), outage};
    return fail(checker_.failure() + "\n" + describe());
  }

 private:
  void add_sentinels() {
    const bool is_same_seed = rng_.chance(0.3);  // as in containers that start alike
    for (HostId host = data_count_ + 1; host <= data_count_ + sentinel_count_; ++host) {
      Configuration first{.run_id = fmt::format("{:020x}{:020x}", rng_.next(), host)};
      first.groups.push_back({.settings = settings_, .primary = address_of(1)});
      sentinels_.push_back(std::make_unique<SentinelHost>(
          scheduler_, wires_, rng_, host, first,
          [this](const SentinelHost& actor, const Action& action) { hear(actor, action); }));
      sentinels_.back()->habits.seed = is_same_seed ? 1 : rng_.next();
      if (rng_.chance(0.5))
        sentinels_.back()->habits.epochs_ahead = static_cast<std::uint64_t>(rng_.between(1, 20));
      sentinels_.back()->start();
    }
  }

  void hear(const SentinelHost& actor, const Action& action) {
    checker_.hear(actor, action);
    leases_.hear(actor, action);
    std::string line;
    if (const auto* event = std::get_if<Announce>(&action)) line = event->name + ' ' + event->text;
    if (const auto* log = std::get_if<LogLine>(&action)) line = log->text;
    if (!line.empty()) note(fmt::format("{} {}", actor.host(), line));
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
    for (const auto& node : data_) {
      const bool was_primary = !node->source();
      node->live(data_);
      const std::optional<HostId> heir = was_primary ? node->source() : std::nullopt;
      if (heir && is_troubled_ && rng_.chance(0.5)) lose_unseen(*heir);
    }
    for (const auto& host : sentinels_)
      if (host->is_running()) checker_.look(*host);
    if (lease_ > 0s)
      if (const std::string wrong = leases_.look(data_, sentinels_); !wrong.empty())
        checker_.fail(wrong);
    if (is_troubled_) trouble();
    restart_stopped();
  }

  // ---- Trouble.
  void draw_trouble() {
    const auto maybe = [&](double most) { return rng_.chance(0.6) ? rng_.unit() * most : 0; };
    crashes_per_s_ = maybe(0.15);
    freezes_per_s_ = maybe(0.15);
    cuts_per_s_ = maybe(0.3);
    orders_per_s_ = maybe(0.03);
    wires_.set_delay_mean(draw_exponential(rng_, 5ms));
    for (const auto& host : sentinels_) {
      host->habits.sync_mean =
          draw_exponential(rng_, rng_.chance(0.2) ? Duration(1s) : Duration(10ms));
      host->habits.disk_failure = maybe(0.5);
      host->habits.crash = rng_.chance(0.5) ? rng_.unit() * 0.0005 : 0;
    }
  }

  HostId any_host() { return static_cast<HostId>(rng_.between(1, data_count_ + sentinel_count_)); }
  bool happens(double per_s) {
    return rng_.chance(per_s * std::chrono::duration<double>(kMoment).count());
  }

  void trouble() {
    if (happens(crashes_per_s_)) crash(any_host());
    if (happens(freezes_per_s_)) wires_.freeze(any_host(), draw_exponential(rng_, 3s));
    if (happens(cuts_per_s_)) cut();
    if (happens(0.1)) wires_.heal();
    if (happens(orders_per_s_)) {
      SentinelHost& host = *sentinels_[rng_.below(sentinels_.size())];
      if (host.is_running()) host.fail_over(settings_.name);
    }
  }

  void crash(HostId id) {
    note(fmt::format("-- {} dies", id));
    if (id <= data_count_) {
      data_[static_cast<std::size_t>(id - 1)]->stop();
    } else {
      sentinels_[static_cast<std::size_t>(id - 1 - data_count_)]->stop();
    }
  }

  // It has just been handed the role, and no Sentinel knows.
  void lose_unseen(HostId heir) { rng_.chance(0.5) ? crash(heir) : cut_off(heir); }

  void cut() {
    if (rng_.chance(0.5)) return wires_.cut(any_host(), any_host());
    cut_off(any_host());
  }

  void cut_off(HostId alone) {
    note(fmt::format("-- {} is cut off", alone));
    for (HostId other = 1; other <= data_count_ + sentinel_count_; ++other) {
      wires_.cut(alone, other);
      if (rng_.chance(0.8)) wires_.cut(other, alone);
    }
  }

  void restart_stopped() {
    for (const auto& node : data_)
      if (!wires_.is_up(node->host()) && node->host() != dead_ && is_supervised_ &&
          (!is_troubled_ || happens(0.3)))
        node->start(rng_.chance(0.1) ? Start::blank : Start::as_it_was);
    for (const auto& host : sentinels_) {
      if (host->is_running() || !host->may_start() || (is_troubled_ && !happens(0.3))) continue;
      host->start();
      checker_.on_restart(*host);
    }
  }

  void heal() {
    note("-- healed");
    wires_.heal();
    wires_.set_delay_mean(500us);
    for (HostId id = 1; id <= data_count_ + sentinel_count_; ++id) wires_.freeze(id, 0us);
    for (const auto& host : sentinels_) {
      host->habits = {.seed = host->habits.seed, .epochs_ahead = host->habits.epochs_ahead};
    }
  }

  // ---- Liveness.
  // The host that all Sentinels name, and all replicas follow.
  std::optional<HostId> agreed_primary() const {
    std::set<std::pair<Epoch, HostId>> named;
    for (const auto& host : sentinels_) {
      if (!host->is_running()) return std::nullopt;
      const Group& group = host->group();
      if (group.failover.state != Failover::State::none || group.primary.is_down())
        return std::nullopt;
      named.emplace(group.config_epoch, host_of(group.primary.address));
    }
    if (named.size() != 1) return std::nullopt;
    const HostId primary = named.begin()->second;
    for (const auto& node : data_) {
      const bool is_right = node->host() == primary
                                ? node->acknowledges()
                                : node->source() == primary && node->is_linked();
      if (node->host() != dead_ && !is_right) return std::nullopt;
    }
    return primary;
  }

  // Until they have agreed for a while: just after the healing they may not know yet what is wrong.
  void wait_for(const char* trouble, Duration limit) {
    for (const auto& host : sentinels_)
      if (host->is_running() && host->core().self().is_tilted) limit = std::max(limit, kTilted);
    if (!settings_.has_own_timeout()) limit += settings_.down_after;
    const Instant end = scheduler_.now() + limit;
    Instant agreed_since = scheduler_.now();
    while (scheduler_.now() - agreed_since < kStable && checker_.failure().empty()) {
      moment();
      if (!agreed_primary()) agreed_since = scheduler_.now();
      if (agreed_since > end) checker_.fail(trouble);
    }
  }

  DataNode& data_node(HostId host) { return *data_[static_cast<std::size_t>(host - 1)]; }

  // A write that all servers have. Returns the primary; 0 after a failure.
  HostId write_everywhere() {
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

  void expect_marker() {
    for (const auto& node : data_)
      if (node->host() != dead_ && node->marker() != kMarker)
        checker_.fail(fmt::format("{} has lost a write that all servers had", node->host()));
  }

  void lose_power(HostId host) {
    for (HostId other = 1; other <= data_count_ + sentinel_count_; ++other) {
      wires_.cut(host, other);
      wires_.cut(other, host);
    }
    dead_ = host;
    crash(host);
  }

  void come_back_changed() {
    const double draw = rng_.unit();
    if (draw < 0.4) return return_with_less();
    if (draw < 0.7) return give_address_to_stranger();
    draw < 0.85 ? return_in_the_worst_order() : return_after_the_successor();
  }

  // All servers stop, and `first` is alone for a while.
  void restart_all(HostId first, Start how) {
    for (const auto& node : data_) crash(node->host());
    is_supervised_ = false;
    go_on(500ms);
    data_node(first).start(how);
    go_on(3s);
  }

  void return_in_the_worst_order() {
    const HostId primary = write_everywhere();
    if (primary == 0) return;
    restart_all(primary % data_count_ + 1, Start::from_snapshot);
    is_supervised_ = true;
    wait_for("the group does not recover when a replica returns first", 30s);
    expect_marker();
  }

  // The only good copy that runs is a former primary, which has missed its failover.
  void return_after_the_successor() {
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

  void return_with_less() {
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

  void give_address_to_stranger() {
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
  void freeze_primary() {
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
  void restart_primary_at_once() {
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

  Duration replace_dead_primary() {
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
      if (node->host() != dead_ && node->priority != 0 &&
          node->offset() > promoted()->offset() + 300)
        checker_.fail(fmt::format("{} has more data than the new primary", node->host()));
    if (promoted()->priority == 0) checker_.fail("a replica of priority 0 was promoted");
    wait_for("the replicas do not follow the new primary", settings_.failover_timeout + 20s);
    dead_ = 0;
    wires_.heal();
    wait_for("the old primary does not become a replica", 30s);
    return outage;
  }

  std::string describe() const {
    std::string text;
    for (const std::string& line : lines_) text += line + '\n';
    for (const auto& node : data_)
      text += fmt::format("data {}: follows {}, offset {}, linked {}\n", node->host(),
                          node->source().value_or(0), node->offset(), node->is_linked());
    return text;
  }

  const bool trace_;
  Rng rng_;
  const HostId data_count_, sentinel_count_;
  Scheduler scheduler_;
  Wires wires_;
  SentinelChecker checker_;
  LeaseChecker leases_;
  Duration lease_{};
  GroupSettings settings_;
  std::vector<std::unique_ptr<DataNode>> data_;
  std::vector<std::unique_ptr<SentinelHost>> sentinels_;
  std::deque<std::string> lines_;
  HostId dead_ = 0;  // stays so
  bool is_troubled_ = false, are_ours_ = false;
  bool is_supervised_ = true;  // servers that have ended are started again
  double crashes_per_s_ = 0, freezes_per_s_ = 0, cuts_per_s_ = 0, orders_per_s_ = 0;
};

}  // namespace

Result<SentinelReport> run_sentinel_world(std::uint64_t seed, bool trace) {
  return Scenario(seed, trace).run();
}

}  // namespace banyan::sim

#include "sim/worlds/sentinel/sentinel_world.h"

#include <fmt/format.h>

#include "sim/kernel/faults.h"
#include "sim/worlds/sentinel/sentinel_scenario.h"

namespace banyan::sim {
namespace {

using namespace sentinel;

constexpr Duration kMoment = 50ms;
constexpr Duration kCalm = 20s, kTrouble = 120s;
constexpr Duration kTilted = 60s;  // a Sentinel in TILT does nothing for 30 s
constexpr std::size_t kLinesKept = 200;

}  // namespace

SentinelScenario::SentinelScenario(std::uint64_t seed, bool trace)
    : trace_(trace),
      rng_(seed),
      data_count_(static_cast<HostId>(rng_.between(3, 5))),
      sentinel_count_(static_cast<HostId>(rng_.between(3, 5))),
      scheduler_(trace),
      wires_(scheduler_, rng_, static_cast<std::size_t>(host_count() + 1)),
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
  if (lease_ > 0s && rng_.chance(0.3))
    for (const auto& node : data_) node->is_behind_proxy = true;
  add_sentinels();
}

Result<SentinelReport> SentinelScenario::run() {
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
  end_tcp_proxy();
  cut_everybody_off();
  change_voters();
  const Duration outage = replace_dead_primary();
  if (checker_.failure().empty())
    return SentinelReport{scheduler_.hash(), checker_.promotions(), outage};
  return fail(checker_.failure() + "\n" + describe());
}

Configuration SentinelScenario::first_file(HostId primary) {
  Configuration first{.run_id = fmt::format("{:020x}{:020x}", rng_.next(), rng_.next())};
  first.groups.push_back({.settings = settings_, .primary = address_of(primary)});
  return first;
}

std::unique_ptr<SentinelHost> SentinelScenario::make_sentinel(HostId host, HostId primary) {
  return std::make_unique<SentinelHost>(
      scheduler_, wires_, rng_, host, first_file(primary),
      [this](const SentinelHost& actor, const Action& action) { hear(actor, action); });
}

void SentinelScenario::add_sentinels() {
  const bool is_same_seed = rng_.chance(0.3);  // as in containers that start alike
  for (HostId host = data_count_ + 1; host <= data_count_ + sentinel_count_; ++host) {
    sentinels_.push_back(make_sentinel(host, 1));
    sentinels_.back()->habits.seed = is_same_seed ? 1 : rng_.next();
    if (rng_.chance(0.5))
      sentinels_.back()->habits.epochs_ahead = static_cast<std::uint64_t>(rng_.between(1, 20));
    sentinels_.back()->start();
  }
}

void SentinelScenario::hear(const SentinelHost& actor, const Action& action) {
  checker_.hear(actor, action);
  leases_.hear(actor, action);
  std::string line;
  if (const auto* event = std::get_if<Announce>(&action)) line = event->name + ' ' + event->text;
  if (const auto* log = std::get_if<LogLine>(&action)) line = log->text;
  if (!line.empty()) note(fmt::format("{} {}", actor.host(), line));
}

void SentinelScenario::note(const std::string& text) {
  const double seconds = std::chrono::duration<double>(scheduler_.now().time_since_epoch()).count();
  lines_.push_back(fmt::format("{:.3f} {}", seconds, text));
  if (trace_) fmt::print("{}\n", lines_.back());
  if (lines_.size() > kLinesKept) lines_.pop_front();
}

void SentinelScenario::go_on(Duration length) {
  const Instant end = scheduler_.now() + length;
  while (scheduler_.now() < end && checker_.failure().empty()) moment();
}

void SentinelScenario::moment() {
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

void SentinelScenario::draw_trouble() {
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

HostId SentinelScenario::any_host() {
  return static_cast<HostId>(rng_.between(1, data_count_ + sentinel_count_));
}

bool SentinelScenario::happens(double per_s) {
  return rng_.chance(per_s * std::chrono::duration<double>(kMoment).count());
}

void SentinelScenario::trouble() {
  if (happens(crashes_per_s_)) crash(any_host());
  if (happens(freezes_per_s_)) wires_.freeze(any_host(), draw_exponential(rng_, 3s));
  if (happens(cuts_per_s_)) cut();
  if (happens(0.1)) wires_.heal();
  if (happens(orders_per_s_)) {
    SentinelHost& host = *sentinels_[rng_.below(sentinels_.size())];
    if (host.is_running()) host.fail_over(settings_.name);
  }
}

void SentinelScenario::crash(HostId id) {
  note(fmt::format("-- {} dies", id));
  if (id <= data_count_) {
    data_[static_cast<std::size_t>(id - 1)]->stop();
  } else {
    sentinels_[static_cast<std::size_t>(id - 1 - data_count_)]->stop();
  }
}

// It has just been handed the role, and no Sentinel knows.
void SentinelScenario::lose_unseen(HostId heir) { rng_.chance(0.5) ? crash(heir) : cut_off(heir); }

void SentinelScenario::cut() {
  if (rng_.chance(0.5)) return wires_.cut(any_host(), any_host());
  cut_off(any_host());
}

void SentinelScenario::cut_off(HostId alone) {
  note(fmt::format("-- {} is cut off", alone));
  for (HostId other = 1; other <= host_count(); ++other) {
    wires_.cut(alone, other);
    if (rng_.chance(0.8)) wires_.cut(other, alone);
  }
}

void SentinelScenario::restart_stopped() {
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

void SentinelScenario::heal() {
  note("-- healed");
  wires_.heal();
  wires_.set_delay_mean(500us);
  for (HostId id = 1; id <= host_count(); ++id) wires_.freeze(id, 0us);
  for (const auto& host : sentinels_) {
    host->habits = {.seed = host->habits.seed, .epochs_ahead = host->habits.epochs_ahead};
  }
}

// The host that all Sentinels name, and all replicas follow.
std::optional<HostId> SentinelScenario::agreed_primary() const {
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
    const bool is_right = node->host() == primary ? node->acknowledges()
                                                  : node->source() == primary && node->is_linked();
    if (node->host() != dead_ && !is_right) return std::nullopt;
  }
  return primary;
}

// Until they have agreed for a while: just after the healing they may not know yet what is wrong.
void SentinelScenario::wait_for(const char* trouble, Duration limit) {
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

DataNode& SentinelScenario::data_node(HostId host) {
  return *data_[static_cast<std::size_t>(host - 1)];
}

std::string SentinelScenario::describe() const {
  std::string text;
  for (const std::string& line : lines_) text += line + '\n';
  for (const auto& node : data_)
    text += fmt::format("data {}: follows {}, offset {}, linked {}\n", node->host(),
                        node->source().value_or(0), node->offset(), node->is_linked());
  return text;
}

Result<SentinelReport> run_sentinel_world(std::uint64_t seed, bool trace) {
  return SentinelScenario(seed, trace).run();
}

}  // namespace banyan::sim

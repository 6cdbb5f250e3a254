#include "sim/worlds/lag/lag_world.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/number.h"
#include "resp/request_writer.h"
#include "sim/kernel/client.h"
#include "sim/worlds/lag/lag_group.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {
namespace {

using Mode = LagGroup::Mode;

constexpr Duration kWritePause = 25ms;
constexpr std::size_t kValueBytes = 1000;
constexpr Duration kAbsence = 15s;  // of the best replica; longer than a failover takes

LagGroup::Setup draw_setup(Rng& rng) {
  constexpr std::array<Duration, 4> kBounds = {500ms, 1s, 1s, 3s};
  constexpr std::array kPriorities = {0, 50, 100, 100, 150};
  LagGroup::Setup setup{.mode = static_cast<Mode>(rng.below(3)),
                        .bound = kBounds.at(rng.below(kBounds.size())),
                        .priorities = {100, 100}};
  if (rng.chance(0.8)) setup.priorities.push_back(kPriorities.at(rng.below(kPriorities.size())));
  return setup;
}

class LagScenario {
 public:
  LagScenario(std::uint64_t seed, bool trace)
      // A link that is clogged most of the time carries only what fits into these buffers.
      : world_(seed, World::Options{.faults = {.socket_buffer_bytes = 8UL * 1024}, .trace = trace}),
        group_(world_, draw_setup(world_.rng())),
        primary_(group_.servers()[0]),
        writer_(world_, group_.client()) {}

  Result<LagReport> run() {
    if (const Result<> held = play(); !held)
      return fail(fmt::format("{}\n{}", world_.logs(), held.error().describe()));
    report_.event_hash = world_.event_hash();
    return report_;
  }

 private:
  struct Write {
    Instant sent{};
    std::optional<Instant> acknowledged{};
  };

  Result<> play();
  Result<> write_calmly();
  void hinder_replicas(Duration length);
  void hinder(NodeId replica, Duration length);
  void fail_primary();
  Result<> fail_machines();
  void restart_soon(NodeId node, Duration pause_max);
  std::optional<NodeId> best_replica();
  void isolate(const std::set<NodeId>& side);
  Result<> watch(Duration length);
  void write();
  Result<> check_successors();
  Result<> check_loss(NodeId server);
  Result<> recover();

  World world_;
  LagGroup group_;
  const NodeId primary_;
  Client writer_;
  std::vector<Write> writes_;  // by the number in their keys
  bool is_writing_ = true, awaits_reply_ = false, has_restarted_ = false;
  std::optional<Instant> isolated_at_;  // the primary; no arbiter has heard from it since
  std::set<NodeId> successors_;
  // Unless this is empty, the arbiters in it have heard the last floor, and the others have not.
  std::vector<NodeId> witnesses_;
  LagReport report_;
};

Result<> LagScenario::play() {
  if (!group_.form()) return fail("The group does not form.");
  writer_.connect(primary_, ServerNode::kPort);
  TRY_DO(write_calmly());
  Rng& rng = world_.rng();
  const Duration trouble = 1s + draw_up_to(rng, 6s);
  hinder_replicas(trouble);
  const Duration until_saved = draw_up_to(rng, trouble);
  TRY_DO(watch(until_saved));
  if (rng.chance(0.5)) (void)group_.call(primary_, {"SAVE"});
  TRY_DO(watch(trouble - until_saved));
  if (const resp::Value read = group_.call(primary_, {"GET", "first"});
      read.text != "1" && group_.setup().mode != Mode::cluster)  // which may fence its primary
    return fail("The primary does not answer a read: " + read.text);
  TRY_DO(fail_machines());
  if (has_restarted_ && group_.call(primary_, {"SET", "again", "1"}).text == "OK")
    TRY_DO(check_loss(primary_));
  return recover();
}

// One arbiter may restart at the same time. If only a bare majority has heard the last floor, it is
// one of those, and the other may be out of reach.
Result<> LagScenario::fail_machines() {
  Rng& rng = world_.rng();
  const std::optional<NodeId> best = best_replica();
  fail_primary();
  if (!witnesses_.empty()) {
    if (has_restarted_) world_.network().heal();
    restart_soon(witnesses_[0], 300ms);
    if (rng.chance(0.8)) isolate({witnesses_[1]});
  } else if (rng.chance(0.2)) {
    restart_soon(group_.arbiters()[rng.below(3)], 300ms);
  }
  const bool is_absent = best && rng.chance(witnesses_.empty() ? 0.6 : 0.8);
  if (is_absent && isolated_at_ && rng.chance(0.5)) {
    restart_soon(*best, 1s);  // only the primary has its writes now
  } else if (is_absent) {
    isolate({*best});
  }
  TRY_DO(watch(kAbsence));
  report_.has_waited = is_absent && successors_.empty() && group_.servers().size() == 3;
  if (!witnesses_.empty() && !is_absent && !has_restarted_ && successors_.empty())
    return fail("The restart of one arbiter prevents the failover, although all replicas answer.");
  return {};
}

void LagScenario::restart_soon(NodeId node, Duration pause_max) {
  // After a kill, the kernel would still deliver the last floors to those that were cut off.
  const bool loses_power = node == primary_ && !witnesses_.empty();
  world_.crash(node, loses_power ? CrashKind::power_cut : CrashKind::kill);
  world_.after(draw_up_to(world_.rng(), pause_max), [=, this] { world_.restart(node); });
}

Result<> LagScenario::write_calmly() {
  TRY_DO(watch(1s + draw_up_to(world_.rng(), 1s)));
  const replication::LagBound& bound =
      find_server(world_, primary_)->replication().bounded_lag().core();
  const Duration delayed = bound.time_delayed();
  TRY_DO(watch(2s));
  if (report_.refused > 0 || bound.time_delayed() != delayed)
    return fail("Writes wait although the replicas keep up.");
  return {};
}

void LagScenario::hinder_replicas(Duration length) {
  Rng& rng = world_.rng();
  if (group_.servers().size() == 3 && rng.chance(0.5)) {
    std::vector<NodeId> arbiters = group_.arbiters();
    std::ranges::rotate(arbiters,
                        arbiters.begin() + static_cast<std::ptrdiff_t>(rng.below(arbiters.size())));
    witnesses_ = {arbiters[0], arbiters[1]};
    std::set<NodeId> behind(arbiters.begin() + 2, arbiters.end());
    behind.insert(group_.servers()[2]);
    return world_.network().partition({primary_}, behind);
  }
  for (const NodeId server : group_.servers())
    if (server != primary_ && rng.chance(0.6))
      world_.after(draw_up_to(rng, length / 2), [=, this] { hinder(server, length); });
}

void LagScenario::hinder(NodeId replica, Duration length) {
  Rng& rng = world_.rng();
  Network& network = world_.network();
  switch (rng.below(4)) {
    case 0:  // the replica reports in, but receives nothing
      return network.clog(primary_, replica, length);
    case 1:
      return network.partition({primary_}, {replica});
    case 2:  // one arbiter shares its fate, and hears no more floors
      return network.partition({primary_}, {replica, group_.arbiters()[rng.below(3)]});
    default:  // a slow link
      const Duration period = 300ms + draw_up_to(rng, 1s);
      for (Duration at{}; at < length; at += period)
        world_.after(at, [=, this] { world_.network().clog(primary_, replica, period - 1ms); });
  }
}

// The failure begins here. Without leases, a primary that is cut off together with a replica would
// go on, which no bound can prevent. It therefore keeps none.
void LagScenario::fail_primary() {
  switch (world_.rng().below(4)) {
    case 0:
      isolated_at_ = world_.now();
      return isolate({primary_});
    case 1:
      return world_.crash(primary_, CrashKind::power_cut);
    case 2:
      return world_.crash(primary_, CrashKind::kill);
    default:
      // What it takes after its restart is no part of the history that is checked.
      is_writing_ = false;
      has_restarted_ = true;
      restart_soon(primary_, 500ms);
  }
}

std::optional<NodeId> LagScenario::best_replica() {
  const auto offset = [&](NodeId server) { return find_server(world_, server)->log().next(); };
  std::optional<NodeId> best;
  for (std::size_t number = 1; number < group_.servers().size(); ++number) {
    const NodeId server = group_.servers()[number];
    if (group_.setup().priorities[number] != 0 && (!best || offset(server) > offset(*best)))
      best = server;
  }
  return best;
}

void LagScenario::isolate(const std::set<NodeId>& side) {
  std::set<NodeId> others(world_.nodes().begin(), world_.nodes().end());
  for (const NodeId node : side) others.erase(node);
  world_.network().partition(side, others);
}

Result<> LagScenario::watch(Duration length) {
  for (const Instant end = world_.now() + length; world_.now() < end;) {
    write();
    world_.run_for(kWritePause);
    TRY_DO(check_successors());
  }
  return {};
}

void LagScenario::write() {
  if (const std::optional<std::string> reply = writer_.take_line()) {
    awaits_reply_ = false;
    if (*reply == "+OK") writes_.back().acknowledged = world_.now();
    if (reply->contains("primary-max-lag")) ++report_.refused;
  }
  if (awaits_reply_ || !is_writing_ || !writer_.is_connected()) return;
  writer_.send(resp::encode_command(
      {"SET", fmt::format("{{k}}{}", writes_.size()), std::string(kValueBytes, 'x')}));
  writes_.push_back({.sent = world_.now()});
  awaits_reply_ = true;
}

Result<> LagScenario::check_successors() {
  for (const NodeId server : group_.servers()) {
    if (server == primary_ || !group_.leads(server) || !successors_.insert(server).second) continue;
    is_writing_ = false;
    TRY_DO(check_loss(server));
  }
  return {};
}

Result<> LagScenario::check_loss(NodeId server) {
  std::set<std::int64_t> kept;
  find_server(world_, server)->keyspace().for_each(0, [&](store::Entry& entry) {
    if (const auto number = parse_int(entry.key().substr(3))) kept.insert(*number);
  });
  std::optional<Instant> first_lost;
  Instant last_sent{};
  for (std::size_t number = 0; number < writes_.size(); ++number) {
    const Write& each = writes_[number];
    if (!each.acknowledged || kept.contains(static_cast<std::int64_t>(number))) continue;
    ++report_.lost;
    if (!first_lost) first_lost = each.acknowledged;
    last_sent = std::min(each.sent, isolated_at_.value_or(each.sent));
  }
  if (first_lost && last_sent - *first_lost > group_.setup().bound)
    return fail(fmt::format("The primary {} has lost the writes of {} ms; the bound is {} ms.",
                            ip_of(server), (last_sent - *first_lost) / 1ms,
                            group_.setup().bound / 1ms));
  return {};
}

// A replica within the bound has survived, so some server must take over with the data.
Result<> LagScenario::recover() {
  is_writing_ = false;
  world_.heal();
  for (const Instant end = world_.now() + 90s; world_.now() < end;) {
    TRY_DO(watch(200ms));
    for (const NodeId server : group_.servers())
      if (group_.leads(server) && group_.call(server, {"SET", "last", "1"}).text == "OK")
        return check_successors();
  }
  return fail("The group takes no writes, although all its servers are back.");
}

}  // namespace

Result<LagReport> run_lag_world(std::uint64_t seed, bool trace) {
  return LagScenario(seed, trace).run();
}

}  // namespace banyan::sim

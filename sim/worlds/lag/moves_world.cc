#include "sim/worlds/lag/moves_world.h"

#include <fmt/format.h>

#include <array>

#include "resp/request_writer.h"
#include "sim/kernel/client.h"
#include "sim/worlds/lag/lag_group.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {
namespace {

class MovesScenario {
 public:
  MovesScenario(std::uint64_t seed, bool trace)
      // A link that is clogged most of the time carries only what fits into these buffers.
      : world_(seed, World::Options{.faults = {.socket_buffer_bytes = 8UL * 1024}, .trace = trace}),
        group_(world_, draw_shards(world_.rng())),
        source_(group_.arbiters()[0]),
        target_(group_.servers()[0]),
        is_atomic_(world_.rng().chance(0.5)),
        writer_(world_, group_.client()),
        mover_(world_, group_.client()) {}

  Result<MovesReport> run() {
    if (const Result<> held = play(); !held)
      return fail(fmt::format("{}\n{}", world_.logs(), held.error().describe()));
    return MovesReport{.event_hash = world_.event_hash(), .has_moved = has_moved_};
  }

 private:
  static constexpr Bytes kTag = "{06S}";  // of slot 0
  static constexpr Duration kStep = 10ms;

  static LagGroup::Setup draw_shards(Rng& rng);
  Result<> play();
  Result<> fail_target();
  Result<> move_over_slow_links();
  Result<> fail_source();

  Result<> fill(std::size_t keys);
  void slow_down(NodeId from, NodeId to, Duration period);
  void hinder(NodeId replica);
  void isolate_best_replica();
  void begin_move();
  void move_some_keys();
  void watch(Duration length, bool until_moved = false);
  std::set<std::string> keys_on(NodeId server);
  std::string id_of(NodeId server) { return group_.call(server, {"CLUSTER", "MYID"}).text; }

  World world_;
  LagGroup group_;
  const NodeId source_, target_;
  bool is_atomic_;
  Client writer_, mover_;  // of the target's own slots, and of MIGRATE
  std::size_t keys_ = 0;
  bool is_writing_ = false, is_migrating_ = false, is_slow_ = true, has_moved_ = false;
};

LagGroup::Setup MovesScenario::draw_shards(Rng& rng) {
  constexpr std::array<Duration, 3> kBounds = {500ms, 1s, 3s};
  constexpr std::array kPriorities = {0, 0, 50, 100, 150};
  LagGroup::Setup setup{.mode = LagGroup::Mode::cluster,
                        .bound = kBounds.at(rng.below(kBounds.size())),
                        .priorities = {100, 100},
                        .has_source = true};
  if (rng.chance(0.8)) setup.priorities.push_back(kPriorities.at(rng.below(kPriorities.size())));
  return setup;
}

Result<> MovesScenario::play() {
  if (!group_.form()) return fail("The cluster does not form.");
  const auto is_ready = [&] {
    return !group_.call(source_, {"GET", std::string(kTag)}).is_error();
  };
  for (int tries = 0; tries < 100 && !is_ready(); ++tries) world_.run_for(100ms);
  writer_.connect(target_, ServerNode::kPort);
  mover_.connect(source_, ServerNode::kPort);
  const std::uint64_t scene = world_.rng().below(6);
  if (scene == 0) return move_over_slow_links();
  return scene == 1 ? fail_source() : fail_target();
}

Result<> MovesScenario::fail_target() {
  Rng& rng = world_.rng();
  TRY_DO(fill(rng.chance(0.5) ? 3 : 40));
  watch(4s);
  for (const NodeId server : group_.servers())
    if (server != target_ && rng.chance(0.6)) hinder(server);
  watch(draw_up_to(rng, rng.chance(0.7) ? 50ms : 2s));
  begin_move();
  watch(draw_up_to(rng, 6s), true);
  watch(draw_up_to(rng, rng.chance(0.7) ? 20ms : 2s));
  if (rng.chance(0.5)) isolate_best_replica();
  world_.crash(target_, CrashKind::power_cut);
  world_.run_for(15s);
  is_slow_ = false;
  world_.heal();
  const auto serves = [&](NodeId server) {
    return group_.leads(server) && !group_.call(server, {"GET", "first"}).is_error();
  };
  for (const Instant end = world_.now() + 90s; world_.now() < end; world_.run_for(200ms))
    for (const NodeId server : group_.servers()) {
      if (!serves(server)) continue;
      world_.run_for(3s);  // the source takes a grant back that nobody claims
      std::set<std::string> kept = keys_on(server);
      kept.merge(keys_on(source_));
      if (kept.size() == keys_) return {};
      return fail(fmt::format("Only {} of {} old keys are left.", kept.size(), keys_));
    }
  return fail("The target's shard has no primary, although its replicas are back.");
}

// The keys would fill the links for longer than any of the bounds tolerates.
Result<> MovesScenario::move_over_slow_links() {
  TRY_DO(fill(400));
  for (const NodeId server : group_.servers())
    if (server != target_) slow_down(target_, server, 40ms);
  watch(2s);
  const replication::LagBound& bound =
      find_server(world_, target_)->replication().bounded_lag().core();
  const Duration delayed = bound.time_delayed();
  begin_move();
  watch(60s, true);
  if (!has_moved_) return fail("The move does not end, although the links only are slow.");
  if (bound.time_delayed() != delayed) return fail("The move holds up the target's own clients.");
  return {};
}

// The replica still has writes to the slot before it when it hears that the slot has gone.
Result<> MovesScenario::fail_source() {
  const NodeId replica = group_.source_replica();
  is_atomic_ = true;
  slow_down(source_, replica, 100ms);
  TRY_DO(fill(200));
  begin_move();
  watch(20s, true);
  watch(500ms + draw_up_to(world_.rng(), 1s));
  world_.crash(source_, CrashKind::power_cut);
  if (!has_moved_ || !world_.run_until([&] { return group_.leads(replica); }, 60s))
    return fail("The slot does not move, or its source is not replaced.");
  if (const std::size_t left = keys_on(replica).size(); left > 0)
    return fail(fmt::format("The promoted replica has {} keys of a slot that has gone.", left));
  return {};
}

Result<> MovesScenario::fill(std::size_t keys) {
  for (; keys_ < keys; ++keys_) {
    const resp::Value reply =
        group_.call(source_, {"SET", fmt::format("{}{}", kTag, keys_), std::string(1000, 'x')});
    if (reply.is_error()) return fail("The source takes no writes: " + reply.text);
  }
  return {};
}

void MovesScenario::slow_down(NodeId from, NodeId to, Duration period) {
  if (!is_slow_) return;
  world_.network().clog(from, to, period - 1ms);
  world_.after(period, [=, this] { slow_down(from, to, period); });
}

void MovesScenario::hinder(NodeId replica) {
  Rng& rng = world_.rng();
  switch (rng.below(4)) {
    case 0:
      return world_.network().clog(target_, replica, 12s);
    case 1:  // the primary knows that the replica has gone
      world_.network().partition({target_}, {replica});
      (void)group_.call(target_, {"CLIENT", "KILL", "TYPE", "replica", "IP", ip_of(replica)});
      return;
    default:
      return slow_down(target_, replica, 100ms + draw_up_to(rng, 1s));
  }
}

void MovesScenario::isolate_best_replica() {
  const auto offset = [&](NodeId server) { return find_server(world_, server)->log().next(); };
  const NodeId best = std::ranges::max(std::span(group_.servers()).subspan(1), {}, offset);
  std::set<NodeId> others(world_.nodes().begin(), world_.nodes().end());
  others.erase(best);
  world_.network().partition({best}, others);
}

void MovesScenario::begin_move() {
  if (is_atomic_) {
    (void)group_.call(source_,
                      {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", id_of(target_)});
    return;
  }
  (void)group_.call(target_,
                    {"CLUSTER", "SETSLOT", "0", "IMPORTING", id_of(source_), "TIMEOUT", "100"});
  (void)group_.call(source_, {"CLUSTER", "SETSLOT", "0", "MIGRATING", id_of(target_)});
  move_some_keys();
}

void MovesScenario::move_some_keys() {
  const std::set<std::string> left = keys_on(source_);
  has_moved_ = left.empty();
  is_migrating_ = !has_moved_;
  if (has_moved_) return;
  const std::string host = ip_of(target_);
  std::vector<Bytes> words{"MIGRATE", host, "6379", "", "0", "5000", "REPLACE", "KEYS"};
  for (const std::string& key : left)
    if (words.size() < 200) words.emplace_back(key);
  std::string request;
  resp::append_command(request, words);
  mover_.send(request);
}

void MovesScenario::watch(Duration length, bool until_moved) {
  for (const Instant end = world_.now() + length; world_.now() < end; world_.run_for(kStep)) {
    if (writer_.take_line()) is_writing_ = false;
    if (writer_.is_connected() && !std::exchange(is_writing_, true))
      writer_.send(resp::encode_command({"INCR", "{k}own"}));
    if (is_migrating_ && mover_.take_line()) move_some_keys();
    if (is_atomic_) has_moved_ = keys_on(source_).empty();
    if (until_moved && has_moved_) return;
  }
}

// Clients see these keys, so hidden ones do not count.
std::set<std::string> MovesScenario::keys_on(NodeId server) {
  std::set<std::string> keys;
  for (resp::Value& key : group_.call(server, {"CLUSTER", "GETKEYSINSLOT", "0", "1000"}).items)
    keys.insert(std::move(key.text));
  return keys;
}

}  // namespace

Result<MovesReport> run_moves_world(std::uint64_t seed, bool trace) {
  return MovesScenario(seed, trace).run();
}

}  // namespace banyan::sim

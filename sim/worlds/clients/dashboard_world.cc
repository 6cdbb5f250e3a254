#include "sim/worlds/clients/dashboard_world.h"

#include <fmt/format.h>

#include <set>

#include "base/number.h"
#include "json/reader.h"
#include "json/reply.h"
#include "programs/dashboard/core/poller.h"
#include "programs/dashboard/slots/slot_moves.h"
#include "resp/request_writer.h"
#include "sim/worlds/server_node.h"

namespace banyan::dashboard::slots {
namespace {

using topology::SlotMap;

constexpr std::uint32_t kSlots = 1024;
constexpr std::size_t kKeys = 40;  // many, so that most are not written during a given move
// If the target receives these writes late, the key expires there, and only the comparison restores
// it.
constexpr Bytes kCount =
    "local n = redis.call('INCR', KEYS[1]) redis.call('PEXPIRE', KEYS[1], 1) "
    "redis.call('PERSIST', KEYS[1]) return n";

std::string key_of(std::size_t number) { return fmt::format("{{moves}}{}", number); }

struct Truth {
  struct Counter {
    std::int64_t sent = 0, given = 0;
    bool is_doubtful = false;  // a write has failed, and may reach the old owner at any time
  };
  std::array<Counter, kKeys> counters;
  std::uint64_t answers = 0;
  bool has_lost_proxy = false;
  std::set<const void*> answered;  // the proxies that have received a reply
  Instant busy_until{};            // afterwards clients send little, which saves time
  // The state of the store.
  Records records;
  bool is_lost = false;
  std::uint64_t leader = 0, last_session = 0;
  Instant renewed{};

  std::string failure;  // the first violation
  void expect(bool holds, Bytes otherwise) {
    if (!holds && failure.empty()) failure = otherwise;
  }
};

// Models etcd: a lease determines the leader, and a write may take effect without a reply.
class ModelStore final : public Store {
 public:
  ModelStore(Loop& loop, sim::World& world, Truth& truth)
      : loop_(loop), world_(world), truth_(truth), session_(++truth.last_session) {
    renew();
  }
  bool leads() const override { return leads_; }
  std::string leader() const override { return {}; }
  std::string trouble() const override { return {}; }
  const Records& records() const override { return records_; }
  void write(std::vector<Change> changes, OnDone on_done) override {
    loop_.call_after(1ms, [this, change = changes.at(0), on_done = std::move(on_done)]() mutable {
      const bool is_done = leads_ && !truth_.is_lost && truth_.leader == session_;
      if (is_done) truth_.records[change.name] = *change.record;
      loop_.call_after(1ms, [this, change, is_done, on_done = std::move(on_done)]() mutable {
        leads_ = leads_ && is_done && !truth_.is_lost;
        if (!leads_) return on_done(fail(Errc::timed_out, "the store does not answer"));
        records_[change.name] = *change.record;
        on_done({});
      });
    });
  }

 private:
  void renew() {
    if (!truth_.is_lost) {
      if (truth_.leader == 0 || world_.now() - truth_.renewed > 2s) truth_.leader = session_;
      leads_ = truth_.leader == session_;
      if (leads_) truth_.renewed = world_.now();
      records_ = truth_.records;
    }
    loop_.call_after(150ms, [this] { renew(); });
  }

  Loop& loop_;
  sim::World& world_;
  Truth& truth_;
  const std::uint64_t session_;
  bool leads_ = false;
  Records records_;
};

struct DashboardNode final : sim::Node {
  DashboardNode(Env& env, const client::Deployment& servers, sim::World& world, Truth& truth)
      : store(env.main_loop(), world, truth),
        board(servers),
        caller(env.main_loop(), servers, [](const std::string&) { return false; }),
        maps(env.main_loop(), store, board.survey(), caller, servers),
        moves(env, servers, store, board.survey(), caller, maps),
        poller(env.main_loop(), servers, board, [](const std::string&) {}) {}

  ModelStore store;
  Board board;
  Caller caller;
  MapKeeper maps;
  SlotMoves moves;
  Poller poller;
};

class ProxyNode final : public sim::Node, private client::Answer {
 public:
  ProxyNode(Env& env, const client::Deployment& servers, sim::World& world, Truth& truth)
      : loop_(env.main_loop()),
        world_(world),
        truth_(truth),
        router_(loop_, servers, random_seed(env)) {
    count();
  }

 private:
  void count() {
    const std::size_t number = router_.draw() % kKeys;
    const std::string key = key_of(number);
    counter_ = &truth_.counters[number];
    before_ = counter_->given;
    ++counter_->sent;
    router_.start({.bytes = resp::encode_command({"EVAL", kCount, "1", key}),
                   .place = router_.place_of(key),
                   .runs_script = true,
                   .timeout = 2s},
                  *this);
    router_.flush();
  }
  void on_reply(Bytes reply) override {
    if (reply.starts_with(':')) {
      const std::int64_t number = parse_int(reply.substr(1, reply.size() - 3)).value_or(0);
      truth_.expect(number > before_, "a write is lost");
      truth_.expect(number <= counter_->sent, "a write has run twice");
      counter_->given = std::max(counter_->given, number);
      ++truth_.answers;
      truth_.answered.insert(this);
    }
    go_on();
  }
  void on_failure(const client::Failure& failure) override {
    if (!failure.may_have_run) --counter_->sent;
    counter_->is_doubtful |= failure.may_have_run && truth_.has_lost_proxy;
    go_on();
  }
  void go_on() {
    loop_.call_after(Duration(router_.draw() % 20'000), [this] {
      if (world_.now() < truth_.busy_until || router_.draw() % 20 == 0) return count();
      go_on();
    });
  }

  Loop& loop_;
  sim::World& world_;
  Truth& truth_;
  client::Router router_;
  Truth::Counter* counter_ = nullptr;
  std::int64_t before_ = 0;
};

class Scenario {
 public:
  Scenario(std::uint64_t seed, bool trace)
      : rng_(seed), world_(rng_.next(), sim::World::Options{.faults = {}, .trace = trace}) {
    for (const char* name : {"a", "b"}) {
      groups_.push_back(world_.add_node(name, [](Env& env) {
        return sim::ServerNode::start(
            env, {}, "appendonly yes\nappendfsync always\nrepl-diskless-sync-delay 0\n");
      }));
      const Address address{.host = sim::ip_of(groups_.back()), .port = 6379, .path = {}};
      servers_.origins.push_back({.servers = {address}});
    }
    servers_.slots = kSlots;
    for (const std::string number : {"1", "2"}) {
      dashboards_.push_back(world_.add_node("dashboard" + number, [this](Env& env) {
        return std::make_unique<DashboardNode>(env, servers_, world_, truth_);
      }));
      proxies_.push_back(world_.add_node("proxy" + number, [this](Env& env) {
        return std::make_unique<ProxyNode>(env, servers_, world_, truth_);
      }));
    }
    judge_ = world_.add_bystander("judge");
  }

  Result<sim::DashboardReport> run() {
    world_.run_for(6s);
    for (int round = 0; round < 2 && truth_.failure.empty(); ++round) {
      begin_move();
      wait_for_a_step();
      lose_something();
      if (rng_.chance(0.3)) {
        watch(Duration(rng_.between(0, 20'000)));
        lose_something();
      }
      watch(Duration(rng_.between(0, 5'000'000)));
      truth_.is_lost = false;
      world_.heal();
      watch(Duration(rng_.between(0, 2'000'000)));
    }
    const std::uint32_t before = stored().owners.at(slot_);
    for (int tries = 0; tries < 300 && stored().owners[slot_] == before; ++tries) {
      if (tries % 40 == 39) delete_late_writes();
      if (tries % 40 == 0 || (tries % 5 == 0 && !is_moving())) begin_move();
      watch(200ms);
    }
    truth_.expect(stored().owners[slot_] != before, "the slot does not move any more");
    truth_.answered.clear();
    for (int i = 0; i < 200 && truth_.answered.size() < 2; ++i) watch(200ms);
    truth_.expect(truth_.answered.size() == 2, "a proxy does not count any more");
    check_servers();
    if (!truth_.failure.empty())
      return fail(truth_.failure + "\n" + world_.logs() + describe_dashboards());
    sim::DashboardReport report{.events = world_.events_run(), .answers = truth_.answers};
    std::uint32_t last = owners_.begin()->second;
    for (const auto& [version, owner] : owners_)
      report.moves += std::exchange(last, owner) != owner ? 1 : 0;
    return report;
  }

 private:
  DashboardNode* find(sim::NodeId node) {
    return static_cast<DashboardNode*>(world_.find_node(node));
  }
  sim::NodeId leader() {
    const DashboardNode* const first = find(dashboards_[0]);
    return dashboards_[first != nullptr && first->store.leads() ? 0 : 1];
  }
  std::string address_of(std::uint32_t group) const {
    return group_name_of(servers_.origins.at(group));
  }
  SlotMap stored() const {
    return *topology::parse_slot_map(json::read(truth_.records.at("slot-map"))->text);
  }

  std::string describe_dashboards() {
    std::string text;
    for (const sim::NodeId each : dashboards_) {
      DashboardNode* const node = find(each);
      if (node == nullptr) continue;
      text += fmt::format("--- dashboard, leads: {}; {}\n{}\n", node->store.leads(),
                          node->maps.trouble(), node->maps.map().text());
      for (const std::uint32_t group : {0U, 1U})
        text += json::write(
                    json::reply(node->moves.run(address_of(group), {"MAP", "GETSLOTMIGRATIONS"}))) +
                "\n";
    }
    return text;
  }

  bool is_moving() {
    const DashboardNode* const node = find(leader());
    return node != nullptr && node->maps.is_moving;
  }

  void begin_move() {
    truth_.busy_until = world_.now() + 600ms;
    DashboardNode* const node = find(leader());
    if (node == nullptr || !node->store.leads() || node->maps.map().version == 0) return;
    const std::uint32_t from = node->maps.map().owners[slot_];
    const std::string slot = std::to_string(slot_);
    for (const std::uint32_t group : {0U, 1U})
      (void)node->moves.run(address_of(group), {"MAP", "CANCELSLOTMIGRATIONS"});
    (void)node->moves.run(address_of(from), {"MAP", "MIGRATESLOTS", "SLOTSRANGE", slot, slot,
                                             "NODE", address_of(1 - from)});
  }

  // Deletes keys that late writes have left at the old owner, as an operator would after those keys
  // have made a move fail.
  void delete_late_writes() {
    DashboardNode* const node = find(leader());
    if (node == nullptr || node->maps.is_moving || node->maps.is_changing()) return;
    client::Words words = {"DEL"};
    for (std::size_t i = 0; i < kKeys; ++i)
      if (truth_.counters[i].is_doubtful) words.push_back(key_of(i));
    node->caller.call(address_of(1 - node->maps.map().owners.at(slot_)), {words},
                      [](const auto&) {});
  }

  void wait_for_a_step() {
    const std::uint64_t step = rng_.below(7);
    const auto is_reached = [&] {
      const DashboardNode* const node = find(leader());
      if (node == nullptr || node->maps.map().version == 0) return false;
      const SlotMap& map = node->maps.map();
      return step == 0 || step == 6 ? node->maps.is_moving
             : step == 1            ? map.is_hurried
                                    : map.closed[slot_];
    };
    (void)world_.run_until(is_reached, 8s);
    // In this case, wait further until just after the new owner has been decided.
    if (step == 2) (void)world_.run_until([&] { return !is_reached(); }, 3s);
    const std::int64_t late_us = step == 0 ? 200'000 : step == 2 ? 500 : step == 6 ? 4'000 : 15'000;
    watch(Duration(rng_.between(0, late_us)));
  }

  void lose_something() {
    truth_.busy_until = world_.now() + 100ms;
    const std::uint64_t part = rng_.below(6);
    if (part == 0) return void(truth_.is_lost = true);
    const sim::NodeId victim = part <= 2   ? leader()
                               : part == 3 ? proxies_[rng_.below(2)]
                                           : groups_[part - 4];
    truth_.has_lost_proxy |= part == 3;
    switch (rng_.below(4)) {
      case 0:
        return world_.crash(victim, sim::CrashKind::kill);
      case 1:
        return world_.crash(victim, sim::CrashKind::power_cut);
      case 2:
        return world_.pause(victim, Duration(rng_.between(0, 6'000'000)));
      default:
        world_.network().partition({victim}, {part <= 3 ? groups_[rng_.below(2)] : leader()});
    }
  }

  void watch(Duration length) {
    for (const Instant end = world_.now() + length; world_.now() < end;) {
      world_.run_for(std::min<Duration>(end - world_.now(), 20ms));
      for (const sim::NodeId node : dashboards_) {
        if (find(node) == nullptr) continue;
        const SlotMap& map = find(node)->maps.map();
        if (map.version == 0) continue;
        const std::uint32_t owner = map.owners[slot_];
        truth_.expect(owners_.emplace(map.version, owner).first->second == owner,
                      "a version of the map has two owners of the slot");
      }
    }
  }

  void check_servers() {
    for (const sim::NodeId proxy : proxies_) world_.crash(proxy);
    const auto is_tidy = [&] {
      const SlotMap now = stored();
      return !is_moving() && std::ranges::none_of(now.groups, [&](const SlotMap::Group& group) {
        return slot_ < group.left.size() && group.left[slot_];
      });
    };
    for (int i = 0, tidy = 0; i < 300 && tidy < 8; ++i) {
      watch(200ms);
      tidy = is_tidy() ? tidy + 1 : 0;
    }
    const SlotMap map = stored();
    truth_.expect(map.closed_slots().empty(), "the slot stays closed");
    Caller caller(world_.env(judge_).main_loop(), servers_,
                  [](const std::string&) { return false; });
    std::vector<client::Words> questions;
    for (std::size_t i = 0; i < kKeys; ++i) questions.push_back({"GET", key_of(i)});
    questions.push_back({"HGET", std::string(SlotMap::kKey), "map"});
    for (const std::uint32_t group : {0U, 1U}) {
      std::optional<Result<std::vector<resp::Value>>> got;
      caller.call(address_of(group), questions, [&](auto replies) { got = std::move(replies); });
      (void)world_.run_until([&] { return got.has_value(); }, 10s);
      if (!got || !*got) return truth_.expect(false, "a server does not answer");
      const std::vector<resp::Value>& replies = **got;
      truth_.expect(replies.back().text == map.text(), "a server has another map than the store");
      for (std::size_t i = 0; i < kKeys; ++i) {
        const std::int64_t number = parse_int(replies[i].text).value_or(0);
        if (map.owners[slot_] == group) {
          truth_.expect(number >= truth_.counters[i].given, "the owner lacks a write");
          truth_.expect(number <= truth_.counters[i].sent, "the owner has a write twice");
        } else {
          truth_.expect(number == 0 || truth_.counters[i].is_doubtful, "a key is left behind");
        }
      }
    }
  }

  const std::uint32_t slot_ = topology::slot_of(key_of(0), kSlots);
  Rng rng_;
  Truth truth_;
  client::Deployment servers_;
  sim::World world_;
  std::vector<sim::NodeId> groups_, dashboards_, proxies_;
  sim::NodeId judge_{};
  std::map<std::uint64_t, std::uint32_t> owners_;  // by version
};

}  // namespace
}  // namespace banyan::dashboard::slots

namespace banyan::sim {

Result<DashboardReport> run_dashboard_world(std::uint64_t seed, bool trace) {
  return dashboard::slots::Scenario(seed, trace).run();
}

}  // namespace banyan::sim

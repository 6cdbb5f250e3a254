// A slot goes to and fro between two groups while clients count in it. Clients are frozen, cut off
// and replaced, and so is the dashboard, at any moment. Servers lose the map, and what clients
// told.
//
// Goal    Each number that a client gets is higher than all that were given before it asked:
//         nothing that was acknowledged is lost, and no client sees old data. When the trouble is
//         over, the slot arrives, and all clients go on.
#include "programs/dashboard/slots/slot_transfer.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>

#include "base/number.h"
#include "base/overloaded.h"
#include "base/rng.h"
#include "base/seeds_for_test.h"
#include "client/slot_leases.h"

namespace banyan::dashboard::slots {
namespace {

using client::SlotLeases;
using topology::SlotMap;

constexpr std::uint32_t kSlot = 0;

struct World {
  explicit World(std::uint64_t seed) : rng(seed) {}

  void after(Duration delay, std::function<void()> run) {
    queue.emplace(now + delay, std::move(run));
  }
  void run_until(Instant end) {
    while (!queue.empty() && queue.begin()->first <= end) {
      now = queue.begin()->first;
      const std::function<void()> next = std::move(queue.begin()->second);
      queue.erase(queue.begin());
      next();
    }
    now = end;
  }
  Duration delay() { return Duration(rng.between(100, rng.chance(0.01) ? 50'000 : 2'000)); }

  Rng rng;
  Instant now{1000s};
  std::multimap<Instant, std::function<void()>> queue;
  bool is_healed = false;
  std::int64_t highest = 0;  // that a client was given
  std::uint64_t given = 0;
};

struct Server {
  SlotMap map;
  std::map<std::string, std::string> reported;
  std::int64_t count = 0;
  int losses = 0;
  std::function<void()> on_count = nullptr;  // its stream of changes

  void take(const SlotMap& next) {
    if (map.version == 0) reported["client unknown"] = "0 " + std::to_string(++losses);
    if (next.version > map.version) map = next;
  }
};
using Servers = std::array<Server, 2>;

class Counter : public std::enable_shared_from_this<Counter> {
 public:
  Counter(World& world, Servers& servers, std::uint64_t id)
      : world_(world), servers_(servers), leases_(id) {}

  void begin() {
    look();
    count();
  }
  bool is_ended = false;
  std::uint64_t got = 0;
  Instant frozen_until{};
  std::array<Instant, 2> cut_until{};

 private:
  // What happens to a frozen process happens when it goes on; what goes to a server does not arrive
  // while they are cut off.
  void here(std::function<void()> run) {
    world_.after(world_.delay(), [self = shared_from_this(), run = std::move(run)]() mutable {
      if (self->is_ended) return;
      if (self->frozen_until <= self->world_.now) return run();
      self->world_.after(self->frozen_until - self->world_.now, [self, run = std::move(run)] {
        if (!self->is_ended) run();
      });
    });
  }
  void at(std::size_t server, std::function<void()> run) {
    world_.after(world_.delay(), [self = shared_from_this(), server, run = std::move(run)] {
      if (self->cut_until[server] <= self->world_.now) run();
    });
  }

  void look() {
    if (!leases_.is_following() && under_way_ == 0) leases_.follow();
    for (std::size_t i = 0; i < servers_.size(); ++i)
      at(i, [this, i, asked = world_.now, reported = leases_.next_report()] {
        if (!reported.empty()) servers_[i].reported[leases_.name()] = reported;
        here([this, i, asked, map = servers_[i].map, has_reported = !reported.empty()] {
          if (leases_.is_outdated(map.version)) return void(leases_.adopt(map));
          if (const auto until = leases_.lease_end(map.version, asked, has_reported))
            leased_until_[i] = std::max(leased_until_[i], *until);
        });
      });
    here([this] { world_.after(leases_.pace(), [self = shared_from_this()] { self->again(); }); });
  }
  void again() {
    here([this] { look(); });
  }

  void count() {
    world_.after(10ms, [self = shared_from_this()] { self->here([self] { self->count(); }); });
    if (!leases_.has_map() || leases_.map().closed[kSlot] || under_way_ > 0) return;
    const std::uint32_t owner = leases_.map().owners[kSlot];
    if (leased_until_[owner] <= world_.now) return;
    under_way_ = ++last_request_;
    at(owner, [this, owner, before = world_.highest, request = under_way_] {
      const std::int64_t number = ++servers_[owner].count;
      if (servers_[owner].on_count) servers_[owner].on_count();
      here([this, owner, before, number, request] {
        if (std::exchange(under_way_, 0) != request) return;
        if (leased_until_[owner] <= world_.now) return;  // too late: it may have run
        EXPECT_GT(number, before);
        world_.highest = std::max(world_.highest, number);
        ++world_.given;
        ++got;
      });
    });
    // A request that was lost: its connection has ended.
    world_.after(1s, [self = shared_from_this(), request = under_way_] {
      if (self->under_way_ == request) self->under_way_ = 0;
    });
  }

  World& world_;
  Servers& servers_;
  SlotLeases leases_;
  std::array<Instant, 2> leased_until_{};
  std::uint64_t under_way_ = 0, last_request_ = 0;  // 0: none
};

// Carries out a transfer; a later one takes its place.
class Mover : public std::enable_shared_from_this<Mover> {
 public:
  Mover(World& world, Servers& servers, SlotMap& store)
      : world_(world), servers_(servers), store_(store) {
    to_ = 1 - store_.owners[kSlot];
  }
  void begin() {
    open();
    tick();
  }
  bool is_over() const { return transfer_.end() != SlotTransfer::End::none; }
  bool is_ended = false;

 private:
  void later(std::function<void()> run) {
    world_.after(world_.delay(),
                 [self = shared_from_this(), attempt = attempt_, run = std::move(run)] {
                   if (!self->is_ended && self->attempt_ == attempt) run();
                 });
  }
  void tell(const Event& event) {
    later([this, event] {
      Actions actions;
      transfer_.on(event, world_.now, actions);
      carry_out(actions);
    });
  }
  void tick() {
    if (is_ended || is_over()) return;
    Actions actions;
    transfer_.tick(world_.now, actions);
    carry_out(actions);
    world_.after(5ms, [self = shared_from_this()] { self->tick(); });
  }
  void store(const std::function<void(SlotMap&)>& edit) {
    ++store_.version;
    edit(store_);
  }
  void open() {
    store([](SlotMap& map) { map.is_hurried = map.closed[kSlot] = false; });
    for (Server& server : servers_) server.take(store_);
  }
  void publish(MapChange change) {
    later([this, change] {
      store([&](SlotMap& map) {
        map.is_hurried = change == MapChange::hurry || change == MapChange::close;
        map.closed[kSlot] = change == MapChange::close;
        if (change == MapChange::move) map.owners[kSlot] = to_;
      });
      later([this, map = store_] {
        for (Server& server : servers_) server.take(map);
        tell(Published{map.version});
      });
    });
  }
  void copy() {
    Server &source = servers_[1 - to_], &target = servers_[to_];
    target.count = source.count;
    source.on_count = [self = shared_from_this(), attempt = attempt_, &target] {
      self->arrives_at_ = std::max(self->arrives_at_, self->world_.now + self->world_.delay());
      self->world_.after(self->arrives_at_ - self->world_.now, [self, attempt, &target] {
        if (!self->is_ended && self->attempt_ == attempt) ++target.count;
      });
    };
    tell(Copied{});
  }
  void carry_out(const Actions& actions) {
    for (const Action& action : actions)
      std::visit(overloaded{
                     [&](const Clear&) {
                       store_.owners[kSlot] == to_ ? tell(Arrived{}) : tell(Cleared{});
                     },
                     [&](const Publish& a) { publish(a.change); },
                     [&](const Copy&) { copy(); },
                     [&](const Secure&) {
                       if (world_.rng.chance(0.1)) return tell(Failed{"no snapshot"});
                       tell(Secured{});
                       world_.after(100ms, [self = shared_from_this(), attempt = attempt_] {
                         if (self->attempt_ == attempt) self->tell(Copied{});
                       });
                     },
                     [&](const AskClients&) {
                       const Server& source = servers_[1 - to_];
                       source.map.version == 0 ? tell(Failed{"no map"})
                                               : tell(Clients{source.reported});
                     },
                     [&](const Mark&) {
                       world_.after(std::max(arrives_at_ - world_.now, Duration(0)),
                                    [self = shared_from_this()] { self->tell(Drained{}); });
                     },
                     [&](const Confirm&) {
                       world_.rng.chance(0.1) ? tell(Failed{"no replica"}) : tell(Confirmed{});
                     },
                     [&](const Stop&) {
                       ++attempt_;
                       open();
                     },
                 },
                 action);
  }

  World& world_;
  Servers& servers_;
  SlotMap& store_;
  SlotTransfer transfer_;
  std::uint32_t to_ = 0;
  int attempt_ = 0;
  Instant arrives_at_{};
};

void run_world(std::uint64_t seed) {
  World world(seed);
  Servers servers;
  SlotMap store{.version = 1, .groups = {{.name = "a", .url = "a"}, {.name = "b", .url = "b"}}};
  store.owners.assign(1024, 0);
  store.closed.resize(1024);
  std::vector<std::shared_ptr<Counter>> counters;
  std::uint64_t last_id = 0;
  const auto add = [&](std::shared_ptr<Counter>& counter) {
    if (counter) counter->is_ended = true;
    counter = std::make_shared<Counter>(world, servers, ++last_id);
    counter->begin();
  };
  for (int i = 0; i < 3; ++i) add(counters.emplace_back());
  std::shared_ptr<Mover> mover;
  const auto move = [&] {
    if (mover) mover->is_ended = true;
    mover = std::make_shared<Mover>(world, servers, store);
    mover->begin();
  };
  move();
  for (int step = 0; step < 100; ++step) {
    world.run_until(world.now + Duration(world.rng.between(0, 300'000)));
    std::shared_ptr<Counter>& victim = counters[world.rng.below(counters.size())];
    const Duration length = Duration(world.rng.between(0, 6'000'000));
    const std::uint64_t fault = world.rng.below(8);
    if (fault == 0) victim->frozen_until = world.now + length;
    if (fault == 1) victim->cut_until[world.rng.below(2)] = world.now + length;
    if (fault == 2) add(victim);
    if (fault == 4) {
      Server& server = servers[world.rng.below(2)];
      server.map.version = 0;
      server.reported.clear();
      world.after(world.delay(), [&server, &store] { server.take(store); });
    }
    if (fault == 3 || mover->is_over()) move();
  }
  world.run_until(world.now + 10s);
  if (mover->is_over()) move();
  world.run_until(world.now + 40s);
  EXPECT_TRUE(mover->is_over());
  for (const auto& counter : counters) {
    const std::uint64_t before = counter->got;
    world.run_until(world.now + 1s);
    EXPECT_GT(counter->got, before + 10) << "it counts again";
  }
  mover->is_ended = true;
  for (const auto& counter : counters) counter->is_ended = true;
  for (Server& server : servers) server.on_count = nullptr;
}

TEST(SlotTransfer, loses_no_number_and_gives_none_twice) {
  for (const std::uint64_t seed : unhalved_seeds_for_test(10)) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    run_world(seed);
    ASSERT_FALSE(testing::Test::HasFailure());
  }
}

// Runs a transfer for ten minutes. `respond` returns the event that follows an action, if any.
SlotTransfer run_alone(const std::function<std::optional<Event>(const Action&)>& respond) {
  SlotTransfer transfer;
  for (Instant now = Instant() + 1s; now < Instant() + 600s; now += 100ms) {
    Actions actions;
    transfer.tick(now, actions);
    transfer.on(Copied{}, now, actions);  // as the driver does while little is left to copy
    for (std::size_t i = 0; i < actions.size(); ++i)
      if (const std::optional<Event> event = respond(actions[i])) transfer.on(*event, now, actions);
  }
  return transfer;
}

TEST(SlotTransfer, stops_waiting_for_a_primary) {
  const SlotTransfer transfer = run_alone([](const Action& action) -> std::optional<Event> {
    if (!std::holds_alternative<Clear>(action)) return std::nullopt;
    return Failed{.why = "g has no primary", .is_waiting = true};
  });
  EXPECT_EQ(transfer.end(), SlotTransfer::End::failed);
  EXPECT_EQ(transfer.message(), "g has no primary after 60 seconds");
}

TEST(SlotTransfer, closes_no_slot_before_the_target_has_secured_the_keys) {
  const SlotTransfer transfer = run_alone([](const Action& action) -> std::optional<Event> {
    if (std::holds_alternative<Clear>(action)) return Cleared{};
    const auto* const publish = std::get_if<Publish>(&action);
    if (publish == nullptr) return std::nullopt;
    EXPECT_EQ(publish->change, MapChange::begin);
    return Published{7};
  });
  EXPECT_EQ(transfer.end(), SlotTransfer::End::none);
  EXPECT_EQ(transfer.message(), "waiting for the replicas and the files of the target");
}

TEST(SlotTransfer, stops_waiting_for_a_proxy_that_keeps_an_old_map) {
  int reported = 0;
  const SlotTransfer transfer = run_alone([&](const Action& action) -> std::optional<Event> {
    if (std::holds_alternative<Clear>(action)) return Cleared{};
    if (std::holds_alternative<Publish>(action)) return Published{7};
    if (std::holds_alternative<Secure>(action)) return Secured{};
    if (!std::holds_alternative<AskClients>(action)) return std::nullopt;
    return Clients{{{"client 1", "6 " + std::to_string(++reported)}}};
  });
  EXPECT_EQ(transfer.end(), SlotTransfer::End::failed);
  EXPECT_EQ(transfer.message(), "a proxy did not pick up the new slot map in time");
}

}  // namespace
}  // namespace banyan::dashboard::slots

#include "sim/kernel/worker_scheduler.h"

#include <mutex>

#include <gtest/gtest.h>

#include "data/store/gate.h"
#include "data/store/lock.h"
#include "sim/kernel/world.h"

namespace banyan::sim {
namespace {

TEST(Fiber, goes_on_where_it_stopped) {
  Fiber fiber;
  std::string said;
  fiber.run([&] {
    said += "one ";
    fiber.suspend();
    said += "three ";
  });
  said += "two ";
  EXPECT_TRUE(fiber.is_busy());
  fiber.resume();
  EXPECT_FALSE(fiber.is_busy());
  fiber.run([&] { said += "four"; });
  EXPECT_EQ(said, "one two three four");
}

// A node with workers that all do the same work, a given number of times.
class BusyNode final : public Node {
 public:
  using Work = std::function<void(unsigned worker)>;
  BusyNode(Env& env, const Work& work) {
    for (unsigned worker = 0; worker < 3; ++worker) {
      Loop& loop = worker == 0 ? env.main_loop() : env.start_worker("worker");
      for (int i = 0; i < kRounds; ++i) loop.post([work, worker] { work(worker); });
    }
  }
  static constexpr int kRounds = 20;
  static constexpr int kAll = 3 * kRounds;
};

class CrewTest : public testing::Test {
 protected:
  void SetUp() override {
    if (!kYields) GTEST_SKIP() << "with NDEBUG no worker gives way";
  }
  // Returns the events' hash.
  static std::uint64_t run(std::uint64_t seed, const BusyNode::Work& work) {
    World world(seed, {.yield_point = 0.3});
    world.add_node("n", [&](Env& env) { return std::make_unique<BusyNode>(env, work); });
    world.run_for(1s);
    return world.event_hash();
  }
};

TEST_F(CrewTest, at_a_crossing_others_come_between) {
  int seeds_with_lost_counts = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    int count = 0;
    run(seed, [&](unsigned) {
      const int before = count;
      yield_point();
      count = before + 1;
    });
    if (count < BusyNode::kAll) ++seeds_with_lost_counts;
  }
  EXPECT_GT(seeds_with_lost_counts, 15);
}

TEST_F(CrewTest, what_is_locked_is_in_one_piece) {
  store::PartitionLock partition;
  Yielding<std::mutex> mutex;
  store::Gate gate(3);
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    std::array<int, 3> counts{};
    const auto raise = [](int& count) {
      const int before = count;
      yield_point();
      count = before + 1;
    };
    run(seed, [&](unsigned worker) {
      gate.enter(worker);
      partition.lock();
      raise(counts[0]);
      partition.unlock();
      mutex.lock();
      raise(counts[1]);
      mutex.unlock();
      gate.enter_alone(worker);
      raise(counts[2]);
      gate.leave_alone(worker);
      gate.leave(worker);
    });
    for (const int count : counts) EXPECT_EQ(count, BusyNode::kAll) << "seed " << seed;
  }
}

TEST_F(CrewTest, one_seed_has_one_order) {
  const auto order_of = [](std::uint64_t seed) {
    std::string order;
    const std::uint64_t hash = run(seed, [&](unsigned worker) {
      yield_point();
      order += static_cast<char>('0' + worker);
    });
    return order + std::to_string(hash);
  };
  EXPECT_EQ(order_of(1), order_of(1));
  EXPECT_NE(order_of(1), order_of(2));
}

TEST_F(CrewTest, a_deadlock_reports_what_each_worker_waits_for) {
  const auto lock_in_two_orders = [] {
    std::array<store::PartitionLock, 3> locks;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      run(seed, [&](unsigned worker) {
        locks[worker].lock();
        locks[(worker + 1) % 3].lock();
        locks[(worker + 1) % 3].unlock();
        locks[worker].unlock();
      });
    }
  };
  EXPECT_DEATH(lock_in_two_orders(), "10.0.0.1: worker 0 waits for a partition");
}

TEST_F(CrewTest, a_node_dies_when_its_workers_are_between_callbacks) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    store::PartitionLock partition;
    int inside = 0;
    World world(seed, {.yield_point = 0.5, .yield_point_mean = 1ms});
    const NodeId node = world.add_node("n", [&](Env& env) {
      return std::make_unique<BusyNode>(env, [&](unsigned) {
        ++inside;
        partition.lock();
        yield_point();
        partition.unlock();
        --inside;
      });
    });
    world.run_for(Duration(static_cast<std::int64_t>(seed) * 100));
    world.crash(node);
    world.run_for(1ms);
    EXPECT_FALSE(world.is_up(node));
    EXPECT_EQ(inside, 0);
    EXPECT_TRUE(partition.is_free());
  }
}

}  // namespace
}  // namespace banyan::sim

#include "dispatch/routes.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include "dispatch/node_for_test.h"

namespace banyan::dispatch {
namespace {

using commands::Flag;

constexpr Instant kNow{10s};

std::string answer(const Result<>& result) {
  return result ? "here" : std::string(result.error().text());
}

// Slots 0 to 99 are ours, 100 to 199 b's, 200 is unassigned.
struct RoutesTest : testing::Test {
  RoutesTest() {
    map.places = {"", "a:1", "b:2"};
    map.self = 1;
    map.is_ok = true;
    for (std::size_t slot = 0; slot < 100; ++slot) map.owners[slot] = 1;
    for (std::size_t slot = 100; slot < 200; ++slot) map.owners[slot] = 2;
    routes.extend_lease(kNow + 1s);
  }
  std::string judge(const std::vector<std::uint32_t>& slots, Flag flags = Flag::none,
                    bool asks = false) {
    routes.set(map);
    ask(slots, flags, asks);
    return answer(routes.judge(question));
  }
  std::string judge_missing(std::size_t missing) {
    EXPECT_TRUE(routes.depends_on_keys(question));
    return answer(routes.judge_missing(question, missing));
  }
  void ask(const std::vector<std::uint32_t>& slots, Flag flags, bool asks) {
    keys.clear();
    for (const std::uint32_t slot : slots) {
      names.push_back(std::to_string(names.size()));
      keys.push_back({.text = names.back(), .table = slot});
    }
    question = {.keys = keys, .flags = flags, .asks = asks, .now = kNow};
  }

  Routes routes;
  SlotMap map;
  std::deque<std::string> names;
  std::vector<store::Key> keys;
  Routes::Question question;
};

TEST_F(RoutesTest, send_clients_to_the_owner) {
  EXPECT_EQ(judge({}), "here");
  EXPECT_EQ(judge({7, 7}), "here");
  EXPECT_EQ(judge({150}), "MOVED 150 b:2");
  map.ipv6_places[2] = "b6:2";
  map.tls_ports = {0, 11, 12};
  EXPECT_EQ(judge({150}), "MOVED 150 b:2");
  question.uses_ipv6 = true;
  EXPECT_EQ(answer(routes.judge(question)), "MOVED 150 b6:2");
  question.uses_tls = true;
  EXPECT_EQ(answer(routes.judge(question)), "MOVED 150 b6:12");
  EXPECT_EQ(judge({7, 8}), "CROSSSLOT Keys in request don't hash to the same slot");
  EXPECT_EQ(judge({200}), "CLUSTERDOWN Hash slot not served");
  EXPECT_TRUE(routes.is_at_hand(99));
  EXPECT_FALSE(routes.is_at_hand(100));
}

TEST_F(RoutesTest, let_a_command_mix_our_slots_where_that_is_allowed) {
  const std::string crossslot = "CROSSSLOT Keys in request don't hash to the same slot";
  map.mixes_slots = true;
  EXPECT_EQ(judge({7, 8}, Flag::write), "here");
  EXPECT_EQ(judge({7, 150}), crossslot);
  EXPECT_EQ(judge({7, 8}, Flag::pubsub), crossslot);
  map.leaving.set(8);
  EXPECT_EQ(judge({7, 8}), "here");
  EXPECT_EQ(judge({7, 8}, Flag::write), "TRYAGAIN Multiple keys request during rehashing of slot");
  EXPECT_EQ(judge({8, 8}, Flag::write), "here");
  map.open_slots[7] = {.is_importing = false, .other = 2};
  EXPECT_EQ(judge({7, 9}), crossslot);
}

TEST_F(RoutesTest, refuse_while_the_cluster_is_down) {
  map.is_ok = false;
  EXPECT_EQ(judge({7}), "CLUSTERDOWN The cluster is down");
  EXPECT_FALSE(routes.is_at_hand(7));
  map.reads_when_down = true;
  EXPECT_EQ(judge({7}), "here");
  EXPECT_EQ(judge({7}, Flag::write),
            "CLUSTERDOWN The cluster is down and only accepts read commands");
  EXPECT_EQ(judge({7}, Flag::pubsub), "here");
}

TEST_F(RoutesTest, refuse_when_the_lease_is_over) {
  routes.extend_lease(kNow);
  EXPECT_EQ(judge({7}), "CLUSTERDOWN The cluster is down");
}

TEST_F(RoutesTest, let_clients_wait_for_a_lease_that_is_awaited) {
  const auto waits = [&](Flag flags) {
    (void)judge({7}, flags);
    return routes.must_wait(question);
  };
  map.awaits_lease = true;
  EXPECT_FALSE(waits(Flag::write));
  routes.extend_lease(kNow);
  EXPECT_TRUE(waits(Flag::readonly));
  map.reads_when_down = true;
  EXPECT_FALSE(waits(Flag::readonly));
  EXPECT_TRUE(waits(Flag::write));
  map.awaits_lease = false;
  EXPECT_FALSE(waits(Flag::write));
}

TEST_F(RoutesTest, let_readonly_clients_read_from_a_replica) {
  map.self = 1;
  map.primary = 2;
  map.owners.assign(kClusterSlots, 2);
  EXPECT_EQ(judge({7}), "MOVED 7 b:2");
  question.reads_replica = true;
  EXPECT_EQ(answer(routes.judge(question)), "here");
  question.flags = Flag::write;
  EXPECT_EQ(answer(routes.judge(question)), "MOVED 7 b:2");
}

TEST_F(RoutesTest, follow_keys_out_of_a_slot) {
  map.open_slots[7] = {.is_importing = false, .other = 2};
  EXPECT_EQ(judge({7, 7}), "here");
  EXPECT_FALSE(routes.is_at_hand(7));
  EXPECT_EQ(judge_missing(0), "here");
  EXPECT_EQ(judge_missing(1), "TRYAGAIN Multiple keys request during rehashing of slot");
  EXPECT_EQ(judge_missing(2), "ASK 7 b:2");
  EXPECT_EQ(judge({7}, Flag::write | Flag::moves_keys), "here");
  EXPECT_EQ(judge_missing(1), "here");
}

TEST_F(RoutesTest, let_asking_clients_use_a_slot_that_is_imported) {
  map.open_slots[150] = {.is_importing = true, .other = 2};
  EXPECT_EQ(judge({150}), "MOVED 150 b:2");
  EXPECT_EQ(judge({150}, Flag::none, true), "here");
  EXPECT_EQ(judge_missing(1), "here");
  EXPECT_EQ(judge({150}, Flag::write | Flag::asking), "here");
  EXPECT_EQ(judge({150, 150}, Flag::none, true), "here");
  EXPECT_EQ(judge_missing(1), "TRYAGAIN Multiple keys request during rehashing of slot");
}

// Through the dispatcher: what is judged when.
struct RoutedNode : testing::Test {
  RoutedNode() {
    node.shared.routes.turn_on();
    map.places = {"", "a:1", "b:2"};
    map.self = 1;
    map.is_ok = true;
    map.owners.assign(kClusterSlots, 1);
    map.owners[store::slot_of("there")] = 2;
    map.open_slots[store::slot_of("{moving}")] = {.is_importing = false, .other = 2};
    node.shared.routes.set(map);
    node.shared.routes.extend_lease(Instant(1h));
  }
  TestNode node{2, true};
  SlotMap map;
  const std::string moved = fmt::format("-MOVED {} b:2\r\n", store::slot_of("there"));
  const std::string ask = fmt::format("-ASK {} b:2\r\n", store::slot_of("moving"));
};

TEST_F(RoutedNode, judges_the_keys_of_each_command) {
  EXPECT_EQ(node.send(1, "SET here 1"), kOk);
  EXPECT_EQ(node.send(1, "SET there 1"), moved);
  EXPECT_EQ(node.send(1, "MGET here there").substr(0, 10), "-CROSSSLOT");
  EXPECT_EQ(node.send(1, "GET {moving}1"), ask);
}

TEST_F(RoutedNode, judges_a_transaction_as_a_whole) {
  node.send(1, "MULTI");
  EXPECT_EQ(node.send(1, "SET here 1"), kQueued);
  EXPECT_EQ(node.send(1, "SET elsewhere 1"), kQueued);
  EXPECT_EQ(node.send(1, "EXEC").substr(0, 10), "-CROSSSLOT");
  node.send(1, "MULTI");
  EXPECT_EQ(node.send(1, "SET there 1"), moved);
  EXPECT_EQ(node.send(1, "EXEC").substr(0, 10), "-EXECABORT");
  node.send(1, "MULTI");
  EXPECT_EQ(node.send(1, "SET here 2"), kQueued);
  map.owners[store::slot_of("here")] = 2;
  node.shared.routes.set(map);
  EXPECT_EQ(node.send(1, "EXEC"), fmt::format("-MOVED {} b:2\r\n", store::slot_of("here")));
  EXPECT_EQ(node.send(1, "UNWATCH"), kOk) << "the transaction is over";
}

TEST_F(RoutedNode, serves_keys_in_flight_whether_they_exist_or_not) {
  node.shared.keys_in_flight.add("{moving}1");
  EXPECT_EQ(node.send(1, "GET {moving}1"), "$-1\r\n");
  node.shared.keys_in_flight.remove("{moving}1");
  EXPECT_EQ(node.send(1, "GET {moving}1"), ask);
}

}  // namespace
}  // namespace banyan::dispatch

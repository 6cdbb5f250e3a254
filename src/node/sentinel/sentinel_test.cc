// Tests of whole Sentinels that watch whole servers, in one virtual world.
#include <gtest/gtest.h>

#include "base/text_file.h"
#include "node/sentinel/sentinel_driver.h"
#include "programs/server/world_for_test.h"

namespace banyan::node {
namespace {

bool holds(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

struct WatchedGroup : testing::Test {
  TestWorld w;  // its node is the primary
  const std::string primary = sim::ip_of(w.node);
  const std::string conf = "port 26379\nsentinel monitor g " + primary +
                           " 6379 2\nsentinel down-after-milliseconds g 1000\n"
                           "sentinel failover-timeout g 10000\n";
  std::vector<sim::NodeId> replicas, sentinels;

  void SetUp() override {
    for (const char* name : {"r1", "r2"})
      replicas.push_back(w.add_node(name, {"--replicaof", primary, "6379"}));
    for (const char* name : {"s1", "s2", "s3"}) sentinels.push_back(add_sentinel(name, conf));
    ASSERT_TRUE(w.world.run_until([&] { return all_know_all(); }, 60s)) << w.world.logs();
  }

  sim::NodeId add_sentinel(const std::string& name, const std::string& text) {
    const sim::NodeId added =
        w.world.add_node(name, [text](Env& env) -> std::unique_ptr<sim::Node> {
          const std::string file = "/sentinel.conf";
          if (!env.files().exists(file))
            CHECK(write_whole_file(env.files(), file, text).has_value());
          const std::vector<std::string> words = {"banyan-sentinel", file};
          Result<config::Loaded> loaded =
              config::load(env.files(), config::parse_command_line(words), [] { return ""; });
          CHECK(loaded.has_value());
          auto made = std::make_unique<ServerNode>(env, *std::move(loaded));
          CHECK(made->server.start().has_value());
          return made;
        });
    w.world.run_for(1ms);
    return added;
  }

  const sentinel::Sentinel& core(sim::NodeId node) {
    return static_cast<ServerNode*>(w.world.find_node(node))->server.sentinel()->sentinel();
  }
  const sentinel::Group& group(sim::NodeId node) { return core(node).groups().front(); }
  bool all_know_all() {
    return std::ranges::all_of(sentinels, [&](sim::NodeId node) {
      return group(node).sentinels.size() == 2 && group(node).replicas.size() == 2 &&
             std::ranges::all_of(group(node).replicas,
                                 [](const auto& r) { return r.info && r.info->is_link_up; });
    });
  }
  bool all_say(const std::string& host) {
    return std::ranges::all_of(sentinels, [&](sim::NodeId node) {
      return group(node).primary.address.host == host && !group(node).primary.is_down();
    });
  }
  std::string ask(sim::NodeId node, const std::string& line) {
    sim::Client client(w.world, "asker");
    client.connect(node, 26379);
    CHECK(client.wait_connected());
    return w.send(client, line);
  }
};

TEST_F(WatchedGroup, gets_a_new_primary_that_everybody_follows) {
  sim::Client listener(w.world, "listener");
  listener.connect(sentinels[2], 26379);
  ASSERT_TRUE(listener.wait_connected());
  w.send(listener, "SUBSCRIBE +switch-master");
  w.world.crash(w.node);
  ASSERT_TRUE(w.world.run_until(
      [&] {
        return !all_say(primary) &&
               (all_say(sim::ip_of(replicas[0])) || all_say(sim::ip_of(replicas[1])));
      },
      30s))
      << w.world.logs();
  const std::string chosen = group(sentinels[0]).primary.address.host;
  EXPECT_TRUE(holds(listener.take(), "g " + primary + " 6379 " + chosen + " 6379"));
  EXPECT_TRUE(holds(ask(sentinels[1], "SENTINEL GET-MASTER-ADDR-BY-NAME g"), chosen));

  w.world.restart(w.node);
  EXPECT_TRUE(w.world.run_until(
      [&] { return w.world.is_up(w.node) && w.server().policy().is_replica; }, 60s))
      << "the old primary follows the new one\n"
      << w.world.logs();
}

TEST_F(WatchedGroup, subscribers_get_events_without_waiting_for_other_traffic) {
  sim::Client listener(w.world, "listener");
  listener.connect(sentinels[2], 26379);
  ASSERT_TRUE(listener.wait_connected());
  w.send(listener, "SUBSCRIBE +sdown");
  w.world.crash(w.node);
  ASSERT_TRUE(w.world.run_until([&] { return group(sentinels[2]).primary.is_down(); }, 30s));
  w.world.run_for(5ms);
  EXPECT_TRUE(holds(listener.take(), "master g " + primary));
}

TEST_F(WatchedGroup, is_still_known_after_a_restart) {
  const std::string id = core(sentinels[0]).self().run_id;
  w.world.crash(sentinels[0]);
  w.world.run_for(1s);
  w.world.restart(sentinels[0]);
  w.world.run_for(10ms);
  EXPECT_EQ(core(sentinels[0]).self().run_id, id);
  EXPECT_EQ(group(sentinels[0]).replicas.size(), 2u);
  EXPECT_EQ(group(sentinels[0]).sentinels.size(), 2u);
}

TEST_F(WatchedGroup, is_shown) {
  const std::string fields = ask(sentinels[0], "SENTINEL MASTER g");
  for (const char* part : {"\r\nmaster\r\n", "num-slaves\r\n$1\r\n2", "num-other-sentinels"})
    EXPECT_TRUE(holds(fields, part)) << fields;
  EXPECT_TRUE(ask(sentinels[0], "SENTINEL REPLICAS g").starts_with("*2\r\n"));
  EXPECT_TRUE(ask(sentinels[0], "SENTINEL SENTINELS g").starts_with("*2\r\n"));
  EXPECT_TRUE(ask(sentinels[0], "SENTINEL CKQUORUM g").starts_with("+OK 3 usable Sentinels."));
  EXPECT_TRUE(holds(ask(sentinels[0], "INFO"),
                    "name=g,status=ok,address=" + primary + ":6379,slaves=2,sentinels=3\r\n"));
  EXPECT_EQ(ask(sentinels[0], "ROLE"), "*2\r\n$8\r\nsentinel\r\n*1\r\n$1\r\ng\r\n");
  EXPECT_TRUE(ask(sentinels[0], "GET x").starts_with("-ERR unknown command 'GET'"));
}

TEST_F(WatchedGroup, has_settings_that_are_kept) {
  EXPECT_EQ(ask(sentinels[0], "SENTINEL SET g quorum 3 down-after-milliseconds 2000"), "+OK\r\n");
  EXPECT_EQ(ask(sentinels[0], "SENTINEL SET g quorum 1 parallel-syncs 0"),
            "-ERR Invalid argument '0' for SENTINEL SET 'parallel-syncs'\r\n");
  EXPECT_EQ(ask(sentinels[0], "SENTINEL FLUSHCONFIG"), "+OK\r\n");
  w.world.crash(sentinels[0]);
  w.world.run_for(1s);
  w.world.restart(sentinels[0]);
  w.world.run_for(10ms);
  EXPECT_EQ(group(sentinels[0]).settings.quorum, 3u);
  EXPECT_EQ(group(sentinels[0]).settings.down_after, Duration(2s));
}

TEST_F(WatchedGroup, is_found_again_after_a_reset) {
  EXPECT_EQ(ask(sentinels[0], "SENTINEL RESET nobody"), ":0\r\n");
  EXPECT_EQ(ask(sentinels[0], "SENTINEL RESET g*"), ":1\r\n");
  EXPECT_TRUE(w.world.run_until([&] { return all_know_all(); }, 30s)) << w.world.logs();
}

TEST_F(WatchedGroup, may_have_names_for_addresses) {
  EXPECT_EQ(ask(sentinels[0], "SENTINEL MONITOR h r1 6379 2"),
            "-ERR Invalid IP address or hostname specified\r\n");
  EXPECT_EQ(ask(sentinels[0], "SENTINEL CONFIG SET resolve-hostnames yes"), "+OK\r\n");
  EXPECT_EQ(ask(sentinels[0], "SENTINEL MONITOR h nobody 6379 2"),
            "-ERR Invalid IP address or hostname specified\r\n");
  EXPECT_EQ(ask(sentinels[0], "SENTINEL MONITOR h r1 6379 2"), "+OK\r\n");
  w.world.run_for(1s);
  EXPECT_TRUE(
      holds(ask(sentinels[0], "SENTINEL GET-MASTER-ADDR-BY-NAME h"), sim::ip_of(replicas[0])));
  EXPECT_EQ(ask(sentinels[0], "SENTINEL CONFIG SET announce-hostnames yes"), "+OK\r\n");
  EXPECT_TRUE(holds(ask(sentinels[0], "SENTINEL GET-MASTER-ADDR-BY-NAME h"), "\r\nr1\r\n"));
}

// A slow name server and a slow disk delay answers, but not monitoring.
TEST_F(WatchedGroup, is_watched_while_names_and_disks_are_slow) {
  EXPECT_EQ(ask(sentinels[0], "SENTINEL CONFIG SET resolve-hostnames yes"), "+OK\r\n");
  w.world.faults().name_delay_mean = 5s;
  w.world.faults().sync_mean = 3s;
  for (const char* name : {"r1", "r2", "nobody"})
    EXPECT_EQ(ask(sentinels[0], fmt::format("SENTINEL MONITOR {} {} 6379 2", name, name)), "");
  w.world.run_for(60s);
  EXPECT_EQ(core(sentinels[0]).groups().size(), 3u);
  EXPECT_FALSE(holds(w.world.logs(), "+tilt")) << w.world.logs();
}

TEST_F(WatchedGroup, tells_scripts_of_a_new_primary) {
  ASSERT_TRUE(write_whole_file(w.world.env(sentinels[0]).files(), "/tell.sh", "10 0"));
  EXPECT_EQ(ask(sentinels[0], "SENTINEL SET g client-reconfig-script /tell.sh").substr(0, 42),
            "-ERR Reconfiguration of scripts path is de");
  const std::string file = "/sentinel.conf";
  const std::string text = *read_whole_file(w.world.env(sentinels[0]).files(), file);
  ASSERT_TRUE(write_whole_file(w.world.env(sentinels[0]).files(), file,
                               text + "sentinel client-reconfig-script g /tell.sh\n"));
  w.world.crash(sentinels[0]);
  w.world.run_for(1s);
  w.world.restart(sentinels[0]);
  w.world.run_for(10ms);
  ASSERT_TRUE(w.world.run_until([&] { return all_know_all(); }, 60s)) << w.world.logs();
  w.world.crash(w.node);
  ASSERT_TRUE(w.world.run_until(
      [&] { return w.world.env(sentinels[0]).files().exists("/tell.sh.ran"); }, 60s))
      << w.world.logs();
  const std::string ran = *read_whole_file(w.world.env(sentinels[0]).files(), "/tell.sh.ran");
  EXPECT_TRUE(holds(
      ran, " start " + primary + " 6379 " + group(sentinels[0]).current_primary().host + " 6379\n"))
      << ran;
}

}  // namespace
}  // namespace banyan::node

#include <gtest/gtest.h>

#include "programs/server/world_for_test.h"

namespace banyan::server {
namespace {

const std::vector<std::string> kAlone{"--repl-ack-mode", "quorum", "--repl-voters",
                                      "10.0.0.1:6379"};

TEST(Voter, has_a_promise_on_its_disk_before_it_gives_it) {
  int given = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    TestWorld w({"--repl-ack-mode", "quorum", "--repl-voters", "10.0.0.1:6379", "10.0.0.9:6379"},
                seed);
    sim::Client& client = w.client();
    client.send("QUORUM PROMISE 99 10.0.0.9:6379\r\n");
    w.world.run_for(Duration(seed * 10));
    w.world.crash_midway(w.node, sim::CrashKind::power_cut);
    w.world.run_for(10ms);
    if (client.take().find(":99\r\n") == std::string::npos) continue;
    ++given;
    w.world.restart(w.node);
    w.world.run_for(100ms);
    const std::string state = w.send(w.client(), "QUORUM STATE");
    EXPECT_GE(std::stoi(state.substr(state.find("\r\n:") + 3)), 99) << "seed " << seed;
  }
  EXPECT_GT(given, 10);
}

// The voters confirm what the read has added to the log, and so that this node still leads.
TEST(Voter, asks_the_others_for_a_linearizable_read_though_all_writes_are_certain) {
  std::vector<std::string> arguments = kAlone;
  arguments.insert(arguments.end(), {"--linearizable-reads", "yes"});
  TestWorld w(arguments, 1);
  w.world.run_for(3s);
  sim::Client& client = w.client();
  const std::string before = w.send(client, "ROLE");  // with the offset
  (void)w.send(client, "GET k");
  EXPECT_NE(w.send(client, "ROLE"), before);
}

}  // namespace
}  // namespace banyan::server

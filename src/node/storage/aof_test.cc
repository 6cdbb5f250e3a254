// Tests of the append-only file on a disk that fails for a while.
#include <gtest/gtest.h>

#include "data/persist/aof_record.h"
#include "programs/server/world_for_test.h"

namespace banyan::node {
namespace {

struct AofTest : testing::Test {
  AofTest() { EXPECT_EQ(at.send(client, "SET a 1"), "+OK\r\n"); }
  // From now on, syncs fail, and unsynced writes may be lost.
  void disk_fails(bool fails) { at.world.faults().sync_error = fails ? 1 : 0; }

  TestWorld at{{"--appendonly", "yes", "--appendfsync", "always", "--save", ""}};
  sim::Client& client = at.client();
};

TEST_F(AofTest, a_reply_waits_for_the_new_files_whatever_its_client_asks_next) {
  disk_fails(true);
  EXPECT_EQ(at.send(client, "SET b 1"), "");
  for (int i = 0; i < 20; ++i) {
    at.world.run_for(i * 50ms);
    EXPECT_EQ(at.send(client, "ECHO x"), "") << "the first reply is not safe yet";
  }
  EXPECT_EQ(at.send(at.client(), "GET a"), "$1\r\n1\r\n");
  EXPECT_TRUE(at.send(at.client(), "SHUTDOWN").starts_with("-ERR")) << "it would be lost";
  disk_fails(false);
  at.world.run_for(3s);
  EXPECT_EQ(client.take().substr(0, 12), "+OK\r\n$1\r\nx\r\n");
  at.world.crash(at.node);
  at.world.restart(at.node);
  at.world.run_for(1s);
  EXPECT_EQ(at.send(at.client(), "GET b"), "$1\r\n1\r\n");
}

TEST_F(AofTest, everysec_too_does_not_end_while_the_disk_lacks_what_was_acknowledged) {
  EXPECT_EQ(at.send(client, "CONFIG SET appendfsync everysec"), "+OK\r\n");
  EXPECT_EQ(at.send(client, "SET b 1"), "+OK\r\n");
  disk_fails(true);
  EXPECT_TRUE(at.send(at.client(), "SHUTDOWN").starts_with("-ERR"));
  at.client().send("SHUTDOWN FORCE\r\n");
  at.world.run_for(1s);
  EXPECT_FALSE(at.world.is_up(at.node));
}

// Automatic rewrites become less and less frequent.
TEST_F(AofTest, rewrites_that_failed_do_not_put_off_one_that_writers_wait_for) {
  for (int i = 0; i < 6; ++i) {
    at.world.faults().disk_capacity_bytes = 0;
    at.send(client, "BGREWRITEAOF");
    at.world.run_for(100ms);
  }
  at.world.faults().disk_capacity_bytes = 1 << 20;
  disk_fails(true);
  EXPECT_EQ(at.send(client, "SET b 1"), "");
  at.world.run_for(1s);
  disk_fails(false);
  at.world.run_for(5s);
  EXPECT_EQ(client.take(), "+OK\r\n");
}

std::string value_after_power_cut(TestWorld& at) {
  at.world.crash(at.node);
  at.world.restart(at.node);
  at.world.run_for(1s);
  return at.send(at.client(), "GET a");
}

// After a power cut the old files may be back, though the manifest named the new ones.
TEST(AofDiskTest, a_write_behind_a_rewrite_is_safe_whichever_sync_of_it_failed) {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    TestWorld at({"--appendonly", "yes", "--save", ""}, seed);
    sim::Client& client = at.client();
    EXPECT_EQ(at.send(client, "SET a old"), "+OK\r\n");
    client.send("BGREWRITEAOF\r\n");
    at.world.run_for((seed % 20) * 100us);
    at.world.faults().sync_error = 1;
    at.world.run_for(10ms);
    at.world.faults().sync_error = 0;
    at.world.run_for(3s);
    EXPECT_EQ(at.send(client, "SET a new").substr(0, 5), "+Back");
    at.world.run_for(2s);
    ASSERT_EQ(value_after_power_cut(at), "$3\r\nnew\r\n") << "seed " << seed;
  }
}

TEST(AofDiskTest, a_node_starts_from_a_base_of_commands_that_nothing_follows) {
  TestWorld at({"--appendonly", "yes", "--aof-use-rdb-preamble", "no", "--save", ""});
  EXPECT_EQ(at.send(at.client(), "SET a 1"), "+OK\r\n");
  at.send(at.client(), "BGREWRITEAOF");
  at.world.run_for(1s);
  EXPECT_EQ(value_after_power_cut(at), "$1\r\n1\r\n");
}

// After a failed sync, the kernel regards the data as written: they can be read until the power is
// cut.
TEST(AofDiskTest, what_a_failed_sync_left_in_memory_is_written_again_at_the_next_start) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    TestWorld at({"--appendonly", "yes", "--save", ""}, seed);
    EXPECT_EQ(at.send(at.client(), "SET a lost"), "+OK\r\n");
    at.world.faults().sync_error = 1;
    at.world.run_for(1s);
    at.world.crash(at.node, sim::CrashKind::kill);
    at.world.run_for(1ms);
    at.world.faults().sync_error = 0;
    at.world.restart(at.node);
    at.world.run_for(10ms);
    EXPECT_EQ(at.send(at.client(), "SET b 1"), "+OK\r\n");
    at.world.run_for(2s);
    ASSERT_EQ(value_after_power_cut(at), "$4\r\nlost\r\n") << "seed " << seed;
  }
}

TEST(AofDiskTest, after_a_shutdown_a_big_value_is_not_written_again_at_the_next_start) {
  TestWorld at({"--appendonly", "yes", "--save", ""});
  const std::string big(3 << 20, 'x');
  at.client().send("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$3145728\r\n" + big + "\r\n");
  at.world.run_for(1s);
  at.client().send("SHUTDOWN\r\n");
  at.world.run_for(1s);
  const auto file = at.world.disk(at.node).content("/data/appendonlydir/appendonly.aof.1.incr.aof");
  ASSERT_TRUE(file);
  const std::string last = file->substr(file->rfind('#'));
  const auto record = persist::parse_aof_record_line(trim(last));
  ASSERT_TRUE(record);
  EXPECT_EQ(record->bytes + record->unsynced, 0U);
  at.world.restart(at.node);
  at.world.run_for(1s);
  EXPECT_EQ(at.send(at.client(), "STRLEN a"), ":3145728\r\n");
  EXPECT_EQ(at.send(at.client(), "SET b 1"), "+OK\r\n");
  at.world.run_for(2s);
  at.world.crash(at.node);
  at.world.restart(at.node);
  at.world.run_for(1s);
  EXPECT_EQ(at.send(at.client(), "GET b"), "$1\r\n1\r\n");
}

TEST(AofDiskTest, what_a_killed_node_had_only_written_is_synced_before_clients_read_it) {
  TestWorld at({"--appendonly", "yes", "--save", ""});
  for (int round = 0; round < 20; ++round) {
    EXPECT_EQ(at.send(at.client(), fmt::format("SET a {}", round)), "+OK\r\n");
    at.world.crash(at.node, sim::CrashKind::kill);
    at.world.restart(at.node);
    at.world.run_for(10ms);
    sim::Client& client = at.client();
    EXPECT_EQ(at.send(client, "CONFIG SET appendfsync always"), "+OK\r\n");
    const std::string seen = at.send(client, "GET a");
    ASSERT_EQ(value_after_power_cut(at), seen);
  }
}

}  // namespace
}  // namespace banyan::node

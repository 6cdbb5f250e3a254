#include "node/storage/snapshots.h"

#include <gtest/gtest.h>

#include "programs/server/world_for_test.h"

namespace banyan::node {
namespace {

struct Collector final : node::RdbTarget {
  void on_chunk(const node::Chunk& chunk) override { bytes += *chunk; }
  void on_end() override { is_through = true; }
  void on_failure(const Error& error) override { failure = error.describe(); }
  std::size_t bytes_behind() const override { return behind; }

  std::string bytes, failure;
  std::size_t behind = 0;
  bool is_through = false;
};

struct Owner final : node::SocketSnapshotOwner {
  void on_socket_snapshot_over() override { then(); }
  std::function<void()> then = [] {};
};

struct SnapshotsTest : testing::Test {
  SnapshotsTest() { at.send(at.client(), "SET greeting hello"); }

  TestWorld at;
  node::Snapshots& snapshots = at.server().snapshots();
  Collector kept, gone;
  Owner owner;
};

// The replica's connection turns out to be broken at the cut.
TEST_F(SnapshotsTest, a_target_lost_at_the_cut_does_not_spoil_the_others) {
  snapshots.start_sockets({&kept}, owner, [&] { snapshots.drop_target(gone); },
                          {true, config::RdbFormat::automatic});
  at.world.run_for(1s);
  EXPECT_TRUE(kept.is_through);
  EXPECT_NE(kept.bytes.find("greeting"), std::string::npos);
}

TEST_F(SnapshotsTest, a_file_begun_when_sockets_are_served_is_not_reported_as_failed) {
  std::vector<bool> heard;
  owner.then = [&] {
    const auto over = [&](bool ok, std::int64_t) { heard.push_back(ok); };
    EXPECT_TRUE(snapshots.start_file(over).has_value());
  };
  snapshots.start_sockets({&kept}, owner, [] {}, {true, config::RdbFormat::automatic});
  at.world.run_for(1s);
  EXPECT_EQ(heard, std::vector<bool>{true});
}

// Writes are refused, so no save point can trigger the next save.
TEST(SavingTest, writes_are_taken_again_once_the_disk_has_room) {
  TestWorld at({"--save", "3600 1000"});
  sim::Client& client = at.client();
  EXPECT_EQ(at.send(client, "SET a " + std::string(1000, 'x')), "+OK\r\n");
  at.world.faults().disk_capacity_bytes = 0;
  EXPECT_EQ(at.send(client, "BGSAVE"), "+Background saving started\r\n");
  EXPECT_EQ(at.send(client, "SET b 1").substr(0, 8), "-MISCONF");
  at.world.run_for(20s);
  EXPECT_EQ(at.send(client, "SET b 1").substr(0, 8), "-MISCONF");
  at.world.faults().disk_capacity_bytes = 1 << 20;
  at.world.run_for(6s);
  EXPECT_EQ(at.send(client, "SET b 1"), "+OK\r\n");
}

}  // namespace
}  // namespace banyan::node

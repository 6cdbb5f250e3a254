#include "programs/backup/restoring/replay.h"

#include <gtest/gtest.h>

namespace banyan::backup {
namespace {

TEST(Replay, json_writes_follow_the_server_that_has_written_the_base) {
  for (const bool is_valkey : {false, true}) {
    Replay replay(false);
    replay.note_aux(is_valkey ? "valkey-ver" : "redis-ver");
    const auto run = [&](const std::vector<Bytes>& words) {
      return replay.run({0, words}).has_value();
    };
    ASSERT_TRUE(run({"JSON.SET", "k", "$", "1"}));
    ASSERT_TRUE(run({"PEXPIREAT", "k", "4000000000000"}));
    ASSERT_TRUE(run({"JSON.SET", "k", "$", "true"}));
    EXPECT_EQ(run({"JSON.CLEAR", "k"}), !is_valkey);
    EXPECT_TRUE(replay.for_each([&](unsigned, store::Entry& entry) {
      EXPECT_EQ(entry.has_expiry(), !is_valkey);
      return Result<>();
    }));
  }
}

}  // namespace
}  // namespace banyan::backup

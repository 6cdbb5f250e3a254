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

TEST(Replay, writes_to_series_follow_the_settings_of_their_redis) {
  const auto changed = resp::changed_series_settings(resp::SeriesSettings{
      {"ts-duplicate-policy", "last"}, {"ts-ignore-max-val-diff", "0.000000"}, {"port", "1"}});
  ASSERT_EQ(changed.size(), 1U);
  for (const resp::SeriesSettings& settings : {changed, {}}) {
    Replay replay(false);
    ASSERT_TRUE(replay.use(settings));
    const std::vector<Bytes> addition = {"TS.ADD", "k", "1", "1"};
    ASSERT_TRUE(replay.run({0, addition}));
    EXPECT_EQ(replay.run({0, addition}).has_value(), !settings.empty());
  }
  EXPECT_FALSE(Replay(false).use({{"ts-duplicate-policy", "newest"}}));
}

}  // namespace
}  // namespace banyan::backup

#include "programs/relay/recent_lines.h"

#include <gtest/gtest.h>

namespace banyan::relay {
namespace {

TEST(RecentLines, old_lines_are_forgotten) {
  RecentLines recent;
  const Instant start{};
  recent.add("first\n", start);
  recent.add("next\n", start + 2s);
  recent.trim(start + RecentLines::kAgeMax);
  EXPECT_EQ(recent.text(), "first\nnext\n");
  recent.trim(start + RecentLines::kAgeMax + 1s);
  recent.add("last\n", start + RecentLines::kAgeMax + 1s);
  EXPECT_EQ(recent.text(), "next\nlast\n");
}

TEST(RecentLines, their_size_is_bounded) {
  RecentLines recent;
  recent.add(std::string(RecentLines::kBytesMax, '\n'), {});
  recent.add("last\n", {});
  recent.trim({});
  EXPECT_EQ(recent.text(), "last\n");
}

TEST(RecentLines, a_snapshot_is_forgotten_once_a_change_follows_it) {
  RecentLines recent;
  const std::string snapshot = "{\"key\":\"k\"}\n{\"snapshot\":\"end\",\"offset\":1}\n";
  recent.add(snapshot, {});
  recent.trim({});
  EXPECT_EQ(recent.text(), snapshot);
  recent.add("{\"offset\":2}\n", {});
  recent.trim({});
  EXPECT_EQ(recent.text(), "{\"offset\":2}\n");
  recent.add(snapshot + "{\"offset\":3}\n", {});
  recent.trim({});
  EXPECT_EQ(recent.text(), "{\"offset\":3}\n");
}

}  // namespace
}  // namespace banyan::relay

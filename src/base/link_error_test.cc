#include "base/link_error.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace banyan {
namespace {

TEST(LinkError, keeps_the_last_cause_and_the_time_of_the_first) {
  LinkError error;
  EXPECT_FALSE(error.clear());
  EXPECT_TRUE(error.set("Connection refused", Instant{10s}));
  EXPECT_TRUE(error.set("LOADING", Instant{15s}));
  EXPECT_EQ(error.cause(), "LOADING");
  EXPECT_EQ(error.since(), Instant{10s});
  EXPECT_TRUE(error.clear());
  EXPECT_FALSE(error.is_set());
  EXPECT_TRUE(error.set("LOADING", Instant{16s})) << "the link has worked in between";
  EXPECT_EQ(error.since(), Instant{16s});
}

TEST(LinkError, causes_that_take_turns_are_new_only_once) {
  LinkError error;
  int news = 0;
  Instant now{};
  for (int i = 0; i < 1000; ++i) news += error.set(i % 2 == 0 ? "reset" : "closed", now += 1s);
  EXPECT_EQ(news, 2);
  EXPECT_FALSE(error.set("closed", now += 1h)) << "it has not changed";
  EXPECT_TRUE(error.set("reset", now)) << "it has been absent for long";
}

TEST(LinkError, an_empty_error_reply_is_an_error) {
  LinkError error;
  EXPECT_TRUE(error.set("", {}));
  EXPECT_TRUE(error.is_set());
}

TEST(LinkError, a_cause_is_one_short_line_without_passwords) {
  EXPECT_EQ(clean_cause("a\r\nrole:master\x1b\x7f\xff"), "a??role:master???");
  EXPECT_EQ(clean_cause("ERR unknown command 'AUTH', with args beginning with: 'secret' "),
            "ERR unknown command 'AUTH'");
  const std::string longest(kCauseBytesMax, 'x');
  EXPECT_EQ(clean_cause(longest), longest);
  EXPECT_EQ(clean_cause(longest + "x"), longest.substr(3) + "...");
}

TEST(LinkError, lines_are_numbered_and_bounded) {
  EXPECT_EQ(link_error_lines({}, {}), "");
  FailingLink link{"sentinel", "10.0.0.1:6379", "a,b\n", {}};
  link.error.set("NOPERM no, never", Instant{1s});
  EXPECT_EQ(link_error_lines({link}, Instant{8500ms}),
            "link_error0:kind=sentinel,peer=10.0.0.1:6379,name=a?b?,age_s=7,"
            "text=NOPERM no; never\r\n");
  const std::string lines = link_error_lines(std::vector(1000, link), {});
  EXPECT_EQ(std::ranges::count(lines, '\n'), 100);
  EXPECT_TRUE(lines.contains("\nlink_error99:"));
}

}  // namespace
}  // namespace banyan

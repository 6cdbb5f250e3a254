// A merge after a long cut takes short steps, on a primary and on its replicas.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "protocols/active/stories_for_test.h"

namespace banyan::active {
namespace {

// Both sites run these commands many times without hearing of each other. `#` is a unique number.
void write_apart(TestSites& sites, Bytes commands, std::size_t times) {
  for (std::size_t i = 0; i < 2 * times; ++i)
    for (TestWords words : commands_in(commands)) {
      std::ranges::replace(words, std::string("#"), std::to_string(i));
      sites.advance(1);
      ASSERT_FALSE(sites[i % 2].call(words).starts_with('-')) << commands;
    }
}

// What the first site would have to write again after it has taken one section of the second.
std::size_t waiting_after_one_section(TestSites& sites) {
  Block out(sites[0]);
  Site& site = sites[0].site();
  while (site.take(sites[1].sections().front(), Slots::all(), out) == Site::TakeResult::busy) {
  }
  const std::size_t bytes = site.waiting_bytes();
  site.finish(out);
  EXPECT_EQ(site.waiting_bytes(), 0U);
  return bytes;
}

TEST(LongMerge, steps_grow_with_the_size_of_a_key_and_not_with_its_history) {
  for (const Bytes commands : {"LPUSH k #; LTRIM k 0 99", "XADD k MAXLEN 20 * f #"}) {
    TestSites sites(2);
    write_apart(sites, commands, 2000);
    EXPECT_EQ(waiting_after_one_section(sites), 0U) << commands;
    EXPECT_TRUE(sites.settle() && sites.agree()) << commands;
  }
  TestSites sites(2);
  write_apart(sites, "RPUSH k #", 2000);
  EXPECT_GT(waiting_after_one_section(sites), 2000 * Bytes("$4..1000..").size() / 2);
}

// The commands that both sites run to merge these writes. The key exists, and has a lifetime.
std::size_t commands_of_merge(Bytes first, Bytes in_a, Bytes in_b, std::size_t times) {
  TestSites sites(2);
  play(sites, fmt::format("a {}; PEXPIRE k 100 | b<a | a EXPIRE k 86400", first));
  for (std::size_t i = 0; i < times; ++i) play(sites, fmt::format("a {} | b {} | +5", in_a, in_b));
  const std::size_t before = sites[0].commands_run + sites[1].commands_run;
  EXPECT_TRUE(sites.settle() && sites.agree());
  return sites[0].commands_run + sites[1].commands_run - before;
}

TEST(LongMerge, removals_do_not_each_rebuild_the_key) {
  constexpr std::array<Bytes, 3> kOutages[] = {
      {"SET k v", "SET k v EX 86400", "APPEND k x; EXPIRE k 86400"},
      {"SET k v", "SET k v; DEL k", "APPEND k x; EXPIRE k 86400"},
      {"XADD k * f v", "XADD k * field a-value-of-some-length", "XADD k * f v; PEXPIRE k 1"}};
  for (const auto& [first, in_a, in_b] : kOutages)
    EXPECT_LT(commands_of_merge(first, in_a, in_b, 2000),
              12 * commands_of_merge(first, in_a, in_b, 200))
        << in_a;
}

TEST(LongMerge, pushes_keep_their_order_when_they_arrive_in_many_steps) {
  TestSites sites(2);
  write_apart(sites, "RPUSH k #", 1000);
  while (sites[0].take(sites[1], 37) || sites[1].take(sites[0], 101)) {
  }
  std::string expected = "0";
  for (int i = 1; i < 2000; ++i) expected += fmt::format(" {}", i);
  for (TestSite& site : sites) EXPECT_EQ(site.content().at("k"), expected);
}

TEST(LongMerge, a_replica_reads_a_long_history_in_steps) {
  TestSites sites(2);
  write_apart(sites, "RPUSH k #; LPOP k", 2000);
  EXPECT_EQ(sites[0].replica_pauses, 0U);
  (void)sites[0].take(sites[1], 1);
  EXPECT_GT(sites[0].replica_pauses, 4U);
  sites[0].fail_over();
  EXPECT_TRUE(sites.settle() && sites.agree());
}

}  // namespace
}  // namespace banyan::active

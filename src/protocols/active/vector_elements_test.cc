// What concurrent writes make of a vector set.
#include <gtest/gtest.h>

#include "protocols/active/site_for_test.h"
#include "protocols/active/writes_for_test.h"

namespace banyan::active {
namespace {

void call_each(TestSites& sites, std::size_t site, Bytes text) {
  for (const TestWords& words : commands_in(text)) {
    sites.advance(1);
    EXPECT_FALSE(sites[site].call(words).starts_with('-')) << text;
  }
}

TEST(SiteVectorSets, the_later_write_of_each_element_wins_also_through_a_copy) {
  for (const bool by_copy : {false, true}) {
    TestSites sites(2, true);
    for (TestSite& site : sites) site.start();
    call_each(sites, 0, "VADD k VALUES 1 1 both; VADD k VALUES 1 1 kept; VADD k VALUES 1 1 gone");
    ASSERT_TRUE(sites.settle());
    call_each(sites, 1,
              "VADD k VALUES 1 2 both SETATTR first; VADD k VALUES 1 1 b; VREM k gone;"
              "VSETATTR k kept note; VADD k VALUES 1 1 c");
    call_each(sites, 0, "VADD k VALUES 1 4 both; VADD k VALUES 1 1 a; VREM k kept");
    if (by_copy) {
      sites[0].maintain(0);
      sites[1].copy(sites[0]);
    }
    ASSERT_TRUE(sites.settle() && sites.agree());
    EXPECT_EQ(sites[0].call({"VCARD", "k"}), ":5\r\n");
    EXPECT_EQ(sites[0].call({"VEMB", "k", "both"}), "*1\r\n$1\r\n4\r\n");
    EXPECT_EQ(sites[0].call({"VGETATTR", "k", "both"}), "$-1\r\n");
    EXPECT_EQ(sites[0].call({"VGETATTR", "k", "kept"}), "$4\r\nnote\r\n");
  }
}

TEST(SiteVectorSets, sites_agree_after_any_writes_even_of_different_forms) {
  const auto writes = commands_in(
      "VADD k VALUES 2 n 1 m; VADD k VALUES 2 1 n m SETATTR n; VREM k m; VREM k m; VSETATTR k m n;"
      "DEL k; PEXPIRE k 40; PERSIST k; RENAME k o; COPY o k REPLACE; SADD k m;"
      "VADD k VALUES 1 n m; VADD k VALUES 2 n n m NOQUANT");
  for (std::uint64_t seed = 0; seed < 600; ++seed) {
    Rng rng(seed);
    TestSites sites(3, true);
    for (TestSite& site : sites) site.start();
    std::string story;
    for (int step = 0; step < 30; ++step) {
      sites.advance(static_cast<UnixMs>(1 + rng.below(5)));
      const std::size_t site = rng.below(3), other = rng.below(3);
      TestWords words = writes[rng.below(writes.size() - 2 * (seed % 2))];
      for (std::string& word : words)
        if (word == "n" || word == "m") word = std::to_string(rng.below(word == "n" ? 100 : 3));
      (void)sites[site].call(words);
      story += "\n" + std::to_string(site);
      for (const std::string& word : words) story += " " + word;
      if (other != site && rng.chance(0.4) && sites[site].take(sites[other]))
        story += "; takes from " + std::to_string(other);
    }
    EXPECT_TRUE(sites.settle() && sites.agree()) << seed << story;
  }
}

}  // namespace
}  // namespace banyan::active

// Random writes to keys with short lifetimes, in sites that exchange them at random times.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <ranges>

#include "base/seeds_for_test.h"
#include "protocols/active/stories_for_test.h"

namespace banyan::active {
namespace {

class RandomExpiries {
 public:
  RandomExpiries(TestSites& sites, std::uint64_t seed, bool is_told)
      : sites_(sites), rng_(seed), is_told_(is_told) {
    for (TestSite& site : sites) {
      site.start();
      site.clock() = 1'700'000'000'000;
    }
  }

  // Any writes, with short lifetimes. Returns what has happened if the sites do not agree.
  std::string disagreement(unsigned family, int steps) {
    const std::string key = "k" + std::to_string(family);
    for (TestSite& site : sites_) site.clock() += rng_.between(0, 100);
    for (int step = 0; step < steps; ++step) {
      const std::size_t site = rng_.below(sites_.size());
      if (operate(site)) continue;
      if (rng_.chance(0.7)) call(site, draw_write(rng_, family, "k"));
      const std::string lifetime = std::to_string(rng_.chance(0.6) ? rng_.below(150) + 1 : 900);
      if (rng_.chance(0.5)) call(site, {"PEXPIRE", key, lifetime});
      if (rng_.chance(0.2)) call(site, {"HPEXPIRE", key, lifetime, "FIELDS", "2", "0", "1"});
    }
    // Clocks that differ would hide different keys.
    const UnixMs latest = std::ranges::max(sites_ | std::views::transform(&TestSite::clock));
    for (TestSite& site : sites_) site.clock() = latest;
    return sites_.settle() && sites_.agree() ? "" : story();
  }

  // One site renews a key all the time. It must end like a key without a lifetime that has got the
  // same writes. `adds` has # for a new element, and `removes` for an element that the site has.
  std::string difference(Bytes adds, Bytes removes, int steps) {
    const bool is_of_field = adds == "HINCRBYFLOAT f #";
    const auto renew = [&](const std::string& lifetime, const std::string& condition = "") {
      TestWords words{is_of_field ? "HPEXPIRE" : "PEXPIRE", "k", lifetime};
      if (!condition.empty()) words.push_back(condition);
      if (is_of_field) words.insert(words.end(), {"FIELDS", "1", "f"});
      return words;
    };
    for (const char* const key : {"k", "twin"}) call(0, command(adds, key, "1000"));
    call(0, renew("100"));
    sites_.exchange();
    std::vector<std::string> removed;
    for (int step = 0; step < steps; ++step) {
      (void)sites_[0].call(renew("100"));
      const std::size_t site = rng_.below(sites_.size());
      if (operate(site)) continue;
      const bool is_removal = !removes.empty() && rng_.chance(0.3);
      const std::string element =
          std::to_string(1001 + (is_removal ? rng_.between(0, step) : step));
      if (!is_removal)
        for (const char* const key : {"k", "twin"}) call(site, command(adds, key, element));
      else if (has(site, element) && call(site, command(removes, "k", element)) != ":0\r\n")
        removed.push_back(element);
      call(site, renew("60", "NX"));
    }
    call(0, renew("999999"));
    sites_.exchange();
    for (const std::string& element : removed) call(0, command(removes, "twin", element));
    const bool is_same = sites_.settle() && sites_.agree() &&
                         value_of(sites_[0], "k") == value_of(sites_[0], "twin");
    return is_same ? "" : story();
  }

 private:
  bool has(std::size_t site, const std::string& element) {
    return sites_[site].call({"EXISTS", "k"}) != ":0\r\n" &&
           value_of(sites_[site], "k").contains(element);
  }

  static TestWords command(Bytes text, const std::string& key, const std::string& element) {
    TestWords words = commands_in(text)[0];
    words.insert(words.begin() + 1, key);
    std::ranges::replace(words, std::string("#"), element);
    return words;
  }

  std::string call(std::size_t site, const TestWords& words) {
    std::string reply = sites_[site].call(words);
    tell(site, fmt::format("{}", fmt::join(words, " ")));
    return reply;
  }

  // Returns false if the step is for a write.
  bool operate(std::size_t number) {
    TestSite& site = sites_[number];
    sites_.advance(rng_.between(1, 50));
    const std::uint64_t what = rng_.below(20);
    if (what < 7) return false;
    if (what < 14) {
      const std::size_t other = (number + 1 + rng_.below(sites_.size() - 1)) % sites_.size();
      (void)site.take(sites_[other], rng_.chance(0.5) ? SIZE_MAX : rng_.below(3) + 1);
      EXPECT_EQ(site.verdict, Site::TakeResult::taken);
      tell(number, fmt::format("takes of {}", other));
    } else {
      what < 17 ? site.expire() : what < 19 ? site.maintain() : site.fail_over();
      tell(number, what < 17 ? "expires" : what < 19 ? "trims" : "fails over");
    }
    return true;
  }

  void tell(std::size_t site, Bytes what) {
    if (!is_told_) return;
    story_ += fmt::format("{} {}: {}   -> {}\n", sites_[site].clock() % 100'000, site, what,
                          fmt::join(sites_[site].content() | std::views::values, "; "));
  }
  std::string story() {
    for (std::size_t site = 0; site < sites_.size(); ++site) tell(site, "in the end");
    return story_ + "The end is wrong.";
  }

  TestSites& sites_;
  Rng rng_;
  const bool is_told_;  // the story is slow to write
  std::string story_;
};

// Returns the shortest story that fails.
std::string search(TestSites& sites, const std::function<std::string(RandomExpiries, int)>& run) {
  std::string shortest;
  for (const std::uint64_t seed :
       seeds_for_test(std::getenv("BANYAN_SOAK") != nullptr ? 1500 : 20)) {
    const auto steps = static_cast<int>(8 + seed % 15 * 5);
    if (run({sites, seed, false}, steps).empty()) continue;
    const std::string story = fmt::format("seed {}\n{}", seed, run({sites, seed, true}, steps));
    if (shortest.empty() || story.size() < shortest.size()) shortest = story;
  }
  return shortest;
}

TEST(Expiry, sites_agree_whatever_expires_and_is_renewed) {
  for (const unsigned count : {2U, 3U, 4U}) {
    TestSites sites(count);
    for (unsigned family = 0; family < kTestFamilies; ++family) {
      const std::string shortest = search(
          sites, [&](RandomExpiries each, int steps) { return each.disagreement(family, steps); });
      EXPECT_TRUE(shortest.empty()) << count << " sites:\n" << shortest;
    }
  }
}

TEST(Expiry, a_key_that_is_always_renewed_ends_like_one_without_a_lifetime) {
  constexpr std::pair<Bytes, Bytes> kKinds[] = {{"HINCRBYFLOAT f #", ""}, {"INCRBY #", ""},
                                                {"HINCRBY f #", ""},      {"HSET # v", "HDEL #"},
                                                {"SADD #", "SREM #"},     {"ZINCRBY # m", ""},
                                                {"ZADD 1 #", "ZREM #"},   {"RPUSH #", "LREM 1 #"},
                                                {"LPUSH #", "LREM 1 #"},  {"XADD # f v", "XDEL #"}};
  for (const unsigned count : {2U, 3U, 4U}) {
    TestSites sites(count);
    for (const auto& kind : kKinds) {
      const std::string shortest = search(sites, [&](RandomExpiries each, int steps) {
        return each.difference(kind.first, kind.second, steps);
      });
      EXPECT_TRUE(shortest.empty()) << count << " sites:\n" << shortest;
    }
  }
}

}  // namespace
}  // namespace banyan::active

// If the clients of only one site write a key, all sites end like a server that has no others.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <ranges>

#include "base/seeds_for_test.h"
#include "protocols/active/site_for_test.h"
#include "protocols/active/writes_for_test.h"

namespace banyan::active {
namespace {

class OneWriter {
 public:
  OneWriter(TestSites& sites, TestSite& plain, std::uint64_t seed, bool overflows)
      : sites_(sites), plain_(plain), rng_(seed), overflows_(overflows) {
    for (TestSite& site : sites) site.start();
    plain.start();
    plain.rules().lifetimes().horizon.parks = nullptr;
  }

  // Returns what has happened if a site differs in the end.
  std::string difference(unsigned family, int steps) {
    const std::string key = "k" + std::to_string(family);
    for (int step = 0; step < steps; ++step) {
      sites_.advance(rng_.between(1, 40));
      plain_.clock() = sites_[0].clock();
      if (rng_.chance(0.6)) {
        operate(rng_.below(sites_.size()));
        continue;
      }
      const std::string lifetime = std::to_string(rng_.chance(0.7) ? rng_.below(200) + 1 : 900);
      if (rng_.chance(0.8)) call(draw_write(rng_, family, "k"));
      if (rng_.chance(0.6)) call({"PEXPIRE", key, lifetime});
      if (rng_.chance(0.3)) call({"HPEXPIRE", key, lifetime, "FIELDS", "2", "0", "1"});
    }
    for (int round = 0; round < 4; ++round)
      for (TestSite& site : sites_)
        for (TestSite& other : sites_) link(site, other, SIZE_MAX);
    sites_.advance(1);
    plain_.clock() = sites_[0].clock();
    plain_.expire();
    bool is_same = sites_.settle();
    for (TestSite& site : sites_) {
      site.expire();
      tell(site, "in the end");
      is_same = is_same && exact_content(site) == exact_content(plain_);
    }
    return is_same ? "" : fmt::format("{}The plain server has {}", story_, exact_content(plain_));
  }

 private:
  // A stream is compared with all its counters.
  static std::string exact_content(TestSite& site) {
    std::string text;
    for (const auto& [key, value] : site.content()) {
      const store::Entry* const entry = site.find(0, key);
      text += fmt::format("{}: {}; ", key,
                          type_of(*entry) == Type::stream ? whole_commands(key, entry) : value);
    }
    std::erase(text, '\r');
    std::ranges::replace(text, '\n', ' ');
    return text;
  }

  void call(const TestWords& words) {
    if (words[0] == "SPOP") return;  // its choice depends on the order in a table
    plain_.expire();
    (void)plain_.call(words);
    (void)sites_[0].call(words);
    tell(sites_[0], fmt::format("{}", fmt::join(words, " ")));
  }

  void link(TestSite& site, TestSite& other, std::size_t sections) {
    if (&site == &other) return;
    const Plan plan = overflows_ ? site.plan(other) : Plan{.follow = Slots::all()};
    if (plan.follow == Slots::all()) (void)site.take(other, sections);
    const bool copies = plan.follow != Slots::all() ? !plan.copy.empty()
                                                    : site.verdict == Site::TakeResult::too_old;
    if (copies) site.copy(other);
    site.verdict = Site::TakeResult::taken;
    tell(site, fmt::format("{} {}", copies ? "copies" : "takes of", other.site().name()));
  }

  void operate(std::size_t number) {
    TestSite& site = sites_[number];
    const std::uint64_t what = rng_.below(20);
    if (what < 8)
      return link(site, sites_[rng_.below(sites_.size())], rng_.chance(0.6) ? SIZE_MAX : 2);
    const bool overflows = overflows_ && what == 18;
    what < 15   ? site.expire()
    : what < 19 ? site.maintain(overflows ? 0 : SIZE_MAX)
                : site.fail_over();
    tell(site, what < 15   ? "expires"
               : overflows ? "overflows"
               : what < 19 ? "trims"
                           : "fails over");
  }

  void tell(TestSite& site, Bytes what) {
    story_ += fmt::format("{} {}: {}   -> {}\n", site.clock() % 100'000, site.site().name(), what,
                          exact_content(site));
  }

  TestSites& sites_;
  TestSite& plain_;
  Rng rng_;
  const bool overflows_;
  std::string story_;
};

void compare(bool overflows, std::uint64_t seeds) {
  TestSites plain(1);
  for (const unsigned count : {2U, 3U}) {
    TestSites sites(count, overflows);
    for (unsigned family = 0; family < kTestFamilies; ++family) {
      std::string shortest;
      for (const std::uint64_t seed :
           seeds_for_test(seeds * (std::getenv("BANYAN_SOAK") != nullptr ? 50 : 1))) {
        const std::string story = OneWriter(sites, plain[0], seed, overflows)
                                      .difference(family, static_cast<int>(10 + seed % 12 * 6));
        if (!story.empty() && (shortest.empty() || story.size() < shortest.size()))
          shortest = story;
      }
      EXPECT_TRUE(shortest.empty()) << count << " sites:\n" << shortest;
    }
  }
}

TEST(OneWriter, cuts_and_failovers_change_nothing) { compare(false, 24); }

TEST(OneWriter, overflows_change_nothing) { compare(true, 6); }

TEST(OneWriter, its_own_value_is_no_rival_when_it_comes_back_in_a_replay) {
  TestSites sites(3, true);
  for (TestSite& site : sites) site.start();
  const auto write_and_overflow = [&](std::size_t site, const TestWords& words) {
    (void)sites[site].call(words);
    sites[site].maintain(0);
    sites.advance(1);
  };
  (void)sites[0].call({"SADD", "k", "x"});
  (void)sites[0].call({"SET", "b", "in the first piece"});
  (void)sites[1].take(sites[0], SIZE_MAX);
  sites[1].maintain(0);
  write_and_overflow(2, {"INCR", "other"});
  const Slots first_piece = Slots::of(0, store::slot_of("k") - 1);
  sites[1].copy(sites[2], first_piece);
  sites[1].copy_next_piece(sites[2], Slots::all().without(first_piece));
  write_and_overflow(0, {"SADD", "k", "y"});
  sites[0].copy(sites[1]);
  EXPECT_TRUE(sites.settle());
  for (TestSite& site : sites) {
    EXPECT_EQ(site.call({"SCARD", "k"}), ":2\r\n");
    EXPECT_EQ(site.dropped, "");
  }
}

}  // namespace
}  // namespace banyan::active

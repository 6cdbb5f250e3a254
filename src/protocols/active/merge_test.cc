// What concurrent commands give, and that sites agree whatever they write and however it arrives.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "base/number.h"
#include "base/seeds_for_test.h"
#include "protocols/active/site_for_test.h"
#include "protocols/active/writes_for_test.h"

namespace banyan::active {
namespace {

std::string shown(TestSite& site) {
  std::string text;
  for (const auto& [key, value] : site.content())
    text += fmt::format("{}{}: {}", text.empty() ? "" : "; ", key, value);
  return text;
}

void call_all(TestSites& sites, std::size_t site, Bytes text) {
  for (const TestWords& words : commands_in(text)) {
    sites.advance(1);
    EXPECT_FALSE(sites[site].call(words).starts_with('-')) << text;
  }
}

struct Story {
  Bytes before, first, second, outcome;
};

constexpr Story kStories[] = {
    {"", "SET k a", "SET k b", "k: b"},
    {"SET k 1", "INCRBY k 2", "INCRBY k 4", "k: 7"},
    {"SET k 1", "INCR k", "SET k 100", "k: 101"},
    {"SET k 9223372036854775800", "INCRBY k 5", "INCRBY k 6", "k: 9223372036854775811"},
    {"SET k 7", "GETSET k 0", "INCR k", "k: 1"},
    {"SET k 7", "DEL k", "INCR k", "k: 1"},
    {"SET k 7", "SET k text", "INCR k", "k: text"},
    {"SET k 1", "INCRBYFLOAT k 0.5", "INCRBYFLOAT k 0.25", "k: 1.75"},
    {"SET k 1", "INCRBYFLOAT k 0.5", "INCR k", "k: 2.5"},
    {"HSET k f 1", "HINCRBY k f 2", "HINCRBYFLOAT k f 0.5", "k: f=3.5"},
    {"SET k a", "DEL k", "SET k b", "k: b"},
    {"SET k a", "SET k b", "SET k c; DEL k", "k: b"},
    {"SET k a", "APPEND k b", "APPEND k c", "k: acb"},
    {"SET k @", "SETBIT k 7 1", "SETBIT k 6 1", "k: C"},
    {"SET k aa", "BITFIELD k INCRBY u8 #1 1", "BITFIELD k INCRBY u8 8 2 SET u8 0 98", "k: bd"},
    {"SET k aaa", "SETRANGE k 0 bb", "SETRANGE k 1 cc", "k: bbc"},
    {"SET k @", "SETBIT k 7 1", "SETBIT k 7 0", "k: @"},
    {"HSET k f 1 g 2", "DEL k", "HSET k f 3", "k: f=3"},
    {"HSET k f 1", "HINCRBY k f 2", "HDEL k f; HINCRBY k g 1", "k: f=2 g=1"},
    {"SADD k x y", "SADD k x", "SREM k x y", "k: x"},
    {"SADD k x", "SPOP k", "SPOP k", ""},
    {"", "ZADD k 2 x", "ZADD k 1 x", "k: x=1"},
    {"ZADD k 1 x 2 y", "ZPOPMIN k; ZADD k 0 z", "ZPOPMIN k", "k: y=2 z=0"},
    {"ZADD k 1 x", "ZINCRBY k 2 x", "ZINCRBY k 4 x", "k: x=7"},
    {"RPUSH k x", "RPUSH k a; LPUSH k b", "RPUSH k c; LPUSH k d", "k: d b x a c"},
    {"RPUSH k x x x", "LPOP k", "LPOP k", "k: x x"},
    {"RPUSH k x y", "LTRIM k 1 1", "LPUSH k a", "k: a y"},
    {"RPUSH k x y x", "LREM k 0 x", "RPUSH k x; LINSERT k AFTER x a", "k: a y x"},
    {"RPUSH k x y", "DEL k", "RPUSH k a; LSET k 0 b", "k: a"},
    {"RPUSH k x y", "LSET k 1 a", "LSET k -1 b; LPOP k", "k: b"},
    {"XADD k 1-1 f x", "XADD k 3-1 f a", "XADD k 2-1 f b", "k: 1-1=x 2-1=b 3-1=a"},
    {"", "XADD k 5-1 f a", "XADD k 5-1 f b", "k: 5-1=b"},
    {"", "XADD k 5-* f a", "XADD k 5-* f b", "k: 5-0=a 5-1=b"},
    {"XADD k 1-1 f x", "XADD k 2-1 f a", "XADD k MAXLEN 1 3-1 f b", "k: 2-1=a 3-1=b"},
    {"XADD k 1-1 f x; XGROUP CREATE k g 0", "XGROUP DESTROY k g; XGROUP CREATE k g 0",
     "XREADGROUP GROUP g c STREAMS k >", "k: 1-1=x g@0-0"},
    {"XADD k 1-1 f x", "XGROUP CREATE k g 0; XGROUP DESTROY k g",
     "XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k >", "k: 1-1=x g@1-1,1-1:c"},
    {"XADD k 1-1 f x; XGROUP CREATE k g 0", "XREADGROUP GROUP g c STREAMS k >",
     "XREADGROUP GROUP g d STREAMS k >", "k: 1-1=x g@1-1,1-1:d"},
    {"XADD k 1-1 f x; XGROUP CREATE k g 0", "XREADGROUP GROUP g c STREAMS k >; XACK k g 1-1",
     "XREADGROUP GROUP g d STREAMS k >", "k: 1-1=x g@1-1"},
    {"XADD k 1-1 f x; XGROUP CREATE k g 0; XGROUP CREATECONSUMER k g c", "XGROUP DELCONSUMER k g c",
     "XREADGROUP GROUP g c STREAMS k >", "k: 1-1=x g@1-1,1-1:c"},
    {"XADD k 1-1 f x", "DEL k", "XGROUP CREATE k g $; XGROUP DESTROY k g", "k: "},
    {"HSET k f 1", "HPEXPIREAT k 1800000000000 FIELDS 1 f", "HPEXPIREAT k 1750000000000 FIELDS 1 f",
     "k: f:until:1800000000000 f=1"},
    {"HSET k f 1; PEXPIREAT k 1800000000000; HPEXPIRE k 3 FIELDS 1 f", "HPERSIST k FIELDS 1 f",
     "PING; PING; PING; HGET k f", "k: f=1 until:1800000000000"},
    {"HSET k f 1 g 1; HPEXPIRE k 3 FIELDS 1 f", "HINCRBY k f 1", "PING; PING; PING; HGET k f",
     "k: g=1"},
    {"SET k a", "PEXPIREAT k 1800000000000", "PEXPIREAT k 1750000000000",
     "k: a until:1800000000000"},
    {"SET k a PXAT 1750000000000", "PERSIST k", "PEXPIREAT k 1800000000000", "k: a"},
    {"", "SET k a", "SET k b PXAT 1800000000000", "k: b until:1800000000000"},
    {"SET k a PX 3", "PERSIST k", "PING; PING; PING; EXISTS k", "k: a"},
    {"SET k a PX 3", "PERSIST k", "PING; PING; PING; EXPIRE k 9; GETEX k PERSIST", "k: a"},
    {"SET k a PX 3", "PERSIST k", "PING; PING; PING; DEL k", ""},
    {"SET k 5 PX 3", "INCR k", "PING; PING; PING; INCR k", "k: 1"},
    {"SET k 1 PX 3", "INCR k", "PING; PING; PING; EXISTS k", ""},
    {"SET k 1 PXAT 1800000000000", "DEL k", "INCR k", "k: 1 until:1800000000000"},
    {"SET k 1 PXAT 1800000000000", "SET k 5", "INCR k", "k: 6"},
    {"SET k 1 PXAT 1800000000000", "DEL k", "INCR k; PERSIST k", "k: 1"},
    {"SET k 1 PXAT 1800000000000", "DEL k; SET k 5", "INCR k", "k: 6"},
    {"RPUSH k x; PEXPIREAT k 1800000000000", "LPOP k", "RPUSH k y", "k: y until:1800000000000"},
    {"RPUSH k x; PEXPIREAT k 1800000000000", "DEL k", "RPUSH k y; RPOP k", ""},
    {"HSET k f 1; PEXPIREAT k 1800000000000; HPEXPIRE k 3 FIELDS 1 f", "HSET k g 1",
     "PING; PING; PING; HGET k f", "k: g=1 until:1800000000000"},
    {"", "SET k a", "HSET k f 1", "k: a"},
    {"RPUSH a 2 1", "SORT a STORE k", "SORT a DESC STORE k", "a: 2 1; k: 2 1"},
    {"SADD a x", "RENAME a k", "SADD a y", "a: y; k: x"},
};

TEST(Merge, concurrent_commands_give_what_the_manual_says) {
  TestSites sites(2);
  for (const Story& story : kStories) {
    SCOPED_TRACE(fmt::format("{} | {} | {}", story.before, story.first, story.second));
    for (TestSite& site : sites) site.start();
    call_all(sites, 0, story.before);
    ASSERT_TRUE(sites.settle());
    call_all(sites, 0, story.first);
    for (const TestWords& words : commands_in(story.second)) {
      sites.advance(1);
      if (words[0] != "PING") (void)sites[1].call(words);
    }
    ASSERT_TRUE(sites.settle());
    for (TestSite& site : sites) EXPECT_EQ(shown(site), story.outcome);
  }
}

TEST(Merge, pushes_stand_in_the_order_of_their_times) {
  TestSites sites(2);
  for (std::size_t i = 0; i < 6; ++i) call_all(sites, i % 2, fmt::format("RPUSH k {}", i));
  ASSERT_TRUE(sites.settle());
  for (TestSite& site : sites) EXPECT_EQ(shown(site), "k: 0 1 2 3 4 5");
}

TEST(Merge, a_trim_uncovers_an_entry_that_it_had_not_seen) {
  TestSites sites(2);
  call_all(sites, 0, "XADD k 1-1 f a");
  call_all(sites, 1, "XADD k 1-1 f b");
  (void)sites[0].take(sites[1]);
  call_all(sites, 1, "XADD k MAXLEN 1 2-1 f c");
  ASSERT_TRUE(sites.settle());
  for (TestSite& site : sites) EXPECT_EQ(shown(site), "k: 1-1=a 2-1=c");
}

TEST(Merge, a_pop_counts_the_elements_of_a_writer_that_its_site_has_forgotten) {
  TestSites sites(2);
  call_all(sites, 1, "RPUSH k x");
  sites.advance(3'600'000);
  call_all(sites, 0, "SET other 1");
  sites.exchange();
  sites[0].maintain();
  call_all(sites, 1, "RPUSH k y");
  call_all(sites, 0, "RPUSH k z; LPOP k");
  ASSERT_TRUE(sites.settle());
  for (TestSite& site : sites) EXPECT_EQ(shown(site), "k: y z; other: 1");
}

TEST(Merge, a_group_that_is_made_anew_keeps_its_position_after_a_concurrent_destroy) {
  TestSites sites(2);
  call_all(sites, 0, "XGROUP CREATE k g 0 MKSTREAM");
  ASSERT_TRUE(sites.settle());
  call_all(sites, 0, "XGROUP DESTROY k g; XGROUP CREATE k g 0; XGROUP SETID k g 2-1");
  call_all(sites, 1, "XGROUP DESTROY k g");
  (void)sites[1].take(sites[0], 2);
  call_all(sites, 1, "XGROUP SETID k g 1-1");
  ASSERT_TRUE(sites.settle());
  for (TestSite& site : sites) EXPECT_EQ(shown(site), "k:  g@2-1");
}

TEST(Merge, hyperloglogs_count_the_union) {
  TestSites sites(2);
  call_all(sites, 0, "PFADD k a b c");
  call_all(sites, 1, "PFADD k c d e");
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(sites[0].call({"PFCOUNT", "k"}), ":5\r\n");
}

TEST(Merge, a_repair_does_not_bring_back_what_was_deleted) {
  TestSites sites(2);
  call_all(sites, 0, "APPEND k a");
  call_all(sites, 1, "APPEND k b");
  sites.exchange();
  sites[0].maintain();
  call_all(sites, 1, "DEL k");
  ASSERT_TRUE(sites.settle());
  for (TestSite& site : sites) EXPECT_EQ(shown(site), "");
}

TEST(Merge, a_type_that_wins_gets_the_deadline_that_the_losing_one_lacked) {
  TestSites sites(2);
  call_all(sites, 0, "SET k old");
  ASSERT_TRUE(sites.settle());
  call_all(sites, 0, "PEXPIRE k 1000000");
  call_all(sites, 1, "APPEND k er; DEL k");
  ASSERT_TRUE(sites[0].take(sites[1]));
  call_all(sites, 1, "APPEND k new");
  call_all(sites, 0, "SADD k void");
  ASSERT_TRUE(sites.settle());
  EXPECT_EQ(shown(sites[0]), shown(sites[1]));
}

TEST(Merge, a_group_gets_entries_that_arrive_behind_its_position_once) {
  const TestWords read = commands_in("XREADGROUP GROUP g c STREAMS k >")[0];
  for (const std::size_t reader : {0U, 1U}) {
    TestSites sites(2);
    call_all(sites, 0, "XGROUP CREATE k g 0 MKSTREAM");
    ASSERT_TRUE(sites.settle());
    call_all(sites, 1, "XADD k 1-1 f late");
    call_all(sites, 0, "XADD k 2-1 f first; XREADGROUP GROUP g c STREAMS k >; XACK k g 2-1");
    ASSERT_TRUE(sites.settle());
    const std::string reply = sites[reader].call(read);
    EXPECT_TRUE(reply.contains("late") && !reply.contains("first")) << reply;
    call_all(sites, reader, "XACK k g 1-1");
    ASSERT_TRUE(sites.settle());
    for (TestSite& site : sites) {
      EXPECT_EQ(site.call(read), "*-1\r\n");
      EXPECT_TRUE(site.call({"XINFO", "GROUPS", "k"}).ends_with("lag\r\n:0\r\n"));
      EXPECT_TRUE(site.call({"XPENDING", "k", "g"}).starts_with("*4\r\n:0\r\n"));
    }
  }
}

TEST(Merge, what_is_lost_is_told) {
  TestSites sites(2);
  call_all(sites, 0, "RPUSH jobs x y");
  ASSERT_TRUE(sites.settle());
  call_all(sites, 0, "SET k first; LPOP jobs; XADD s 1-1 f a; BF.RESERVE b 0.1 9");
  call_all(sites, 1, "SET k second; LPOP jobs; XADD s 1-1 f b; BF.RESERVE b 0.1 9");
  sites.exchange();
  ASSERT_EQ(sites[1].conflicts.size(), 3U);
  EXPECT_EQ(sites[1].conflicts[0].lost + " of " + sites[1].conflicts[0].site, "first of a");
  EXPECT_EQ(sites[1].conflicts[1].kind, Conflict::Kind::pop);
  EXPECT_EQ(sites[1].conflicts[2].cell + " " + sites[1].conflicts[2].lost, "1-1 f a");
}

// ---- Random histories.

// What happened, if the sites do not agree. The last one is cut off for `cut` of 100 steps.
std::string disagreement(TestSites& sites, std::uint64_t seed, unsigned family, int steps,
                         int cut = 0) {
  Rng rng(seed);
  for (TestSite& site : sites) {
    site.start();
    site.clock() = 1'700'000'000'000 + rng.between(0, 1500);
  }
  const std::uint64_t writes = 6 + rng.below(8);        // of 20 steps
  const UnixMs pace = rng.chance(0.3) ? 200'000 : 200;  // with the slow one, floors rise
  std::string story;
  for (int step = 0; step < steps; ++step) {
    const std::size_t number = rng.below(sites.size());
    const std::size_t other = (number + 1 + rng.below(sites.size() - 1)) % sites.size();
    TestSite& site = sites[number];
    sites.advance(rng.between(0, pace));
    const std::uint64_t what = rng.below(20);
    if (what < writes) {
      const TestWords words = draw_write(rng, family, "k");
      (void)site.call(words);
      story += fmt::format("{}: {}", number, fmt::join(words, " "));
      for (; seed % 3 == 0 && rng.chance(0.1); story += ", FLUSHDB") site.flush();
    } else if (what < writes + (20 - writes) * 2 / 3) {
      if (std::max(number, other) == sites.size() - 1 && std::abs(step * 200 / steps - 100) < cut)
        continue;
      story += fmt::format("{} takes of {}", number, other);
      (void)site.take(sites[other], rng.chance(0.5) ? SIZE_MAX : rng.below(3) + 1);
      if (site.verdict != Site::TakeResult::taken) return story + " and cannot";
    } else {
      story += fmt::format("{} {}", number, what == 19 ? "fails over" : "expires and trims");
      what == 19 ? site.fail_over() : (site.expire(), site.maintain());
    }
    story += fmt::format("   -> {}\n", shown(site));
  }
  sites.exchange();
  sites.advance(10'000);
  const bool is_settled = sites.settle();
  if (is_settled && sites.agree()) return "";
  for (TestSite& site : sites) story += fmt::format("{} has {}\n", site.site().name(), shown(site));
  return story + (is_settled ? "" : "and they do not come to rest");
}

TEST(Merge, sites_agree_whatever_they_wrote) {
  // Each seed has histories of 4 to 60 steps. A share of the numbers has short and long ones.
  constexpr std::uint64_t kLengths = 29;
  const Seeds numbers = seeds_for_test((std::getenv("BANYAN_SOAK") ? 300 : 4) * kLengths);
  for (const unsigned count : {2U, 3U}) {
    TestSites sites(count);
    for (unsigned family = 0; family < kTestFamilies; ++family) {
      std::string story;
      for (std::uint64_t steps = 4; steps <= 60; steps += 2)
        for (const std::uint64_t number : numbers) {
          if (!story.empty() || steps != 4 + number * 11 % kLengths * 2) continue;
          const std::uint64_t seed = (number - 1) / kLengths + 1;
          story = disagreement(sites, seed * 100 + steps, family, static_cast<int>(steps));
        }
      EXPECT_TRUE(story.empty()) << count << " sites:\n" << story;
    }
  }
}

TEST(Merge, sites_agree_when_one_returns_to_a_long_history) {
  const std::uint64_t seeds = std::getenv("BANYAN_SOAK") ? 100 : 1;  // for each family
  TestSites sites(3);
  for (const std::uint64_t number : seeds_for_test(seeds * kTestFamilies)) {
    const auto family = static_cast<unsigned>((number - 1) / seeds);
    for (const int steps : {100, 200, 1500})
      ASSERT_EQ(disagreement(sites, (number - 1) % seeds + 1, family, steps, 80), "");
  }
}

// ---- Keys with many writes.

std::size_t history_bytes(TestSite& site) {
  (void)site.site().take_garbage();
  return site.site().heap_bytes() - site.site().journal().heap_bytes();
}

TEST(Merge, writes_that_are_read_together_take_little_more_than_their_size) {
  TestSites sites(2);
  call_all(sites, 0, "SET k first");
  std::string entries;
  for (int i = 0; i < 100; ++i) resp::append_command(entries, {"SET", "k", std::string(4100, 'x')});
  sites[0].site().read(entries);
  const Site& site = sites[0].site();
  const std::size_t bytes = site.heap_bytes() + site.journal().shelf().heap_bytes();
  EXPECT_GT(bytes, entries.size());
  EXPECT_LT(bytes, entries.size() * 3 / 2);
}

TEST(Merge, sums_and_added_members_need_no_history) {
  TestSites sites(2);
  for (std::size_t i = 0; i < 600; ++i)
    call_all(sites, i % 2, fmt::format("INCR n; HINCRBY h f 1; SADD s {}", i % 3));
  sites.exchange();
  for (TestSite& site : sites) {
    EXPECT_EQ(shown(site), "h: f=600; n: 600; s: 0 1 2");
    EXPECT_EQ(history_bytes(site), 0U);
  }
}

TEST(Merge, work_and_memory_do_not_grow_with_the_writes_of_both_sites_multiplied) {
  constexpr std::pair<Bytes, Bytes> kRivals[] = {
      {"ZINCRBY k 0.5 m", "ZADD k 0 m"},
      {"HINCRBY k f 1; HEXPIRE k 100 FIELDS 1 f", "HSET k f 0"},
      {"RPUSH k x", "SET k x"},
      {"APPEND k a", "SET k x; APPEND k b"},
      {"PFADD k a; SETBIT o 9 1", "DEL k o; SET k x; SET o x"},
      {"RPUSH t a; RENAME t k", "RPUSH t b; RENAME t k"}};
  for (const auto& [first, second] : kRivals) {
    TestSites sites(2);
    for (std::size_t i = 0; i < 600; ++i) call_all(sites, i / 300, i < 300 ? first : second);
    sites.exchange();
    for (TestSite& site : sites) {
      EXPECT_LT(site.commands_run, 5000U) << first;
      EXPECT_LT(site.site().save().size(), 400'000U) << first;
    }
    EXPECT_TRUE(sites.settle() && sites.agree()) << first;
  }
}

TEST(Merge, a_long_history_is_read_in_steps_while_clients_go_on) {
  TestSites sites(2);
  for (std::size_t i = 0; i < 3000; ++i) call_all(sites, 0, "INCR k");
  call_all(sites, 1, "SET k 10000");
  int steps = 0;
  for (auto verdict = Site::TakeResult::busy; verdict == Site::TakeResult::busy; ++steps) {
    call_all(sites, 0, "INCR k");
    Block out(sites[0]);
    verdict = sites[0].site().take(sites[1].site().journal().last(), Slots::all(), out);
    sites[0].site().finish(out);
  }
  EXPECT_GT(steps, 3);
  ASSERT_TRUE(sites.settle());
  for (TestSite& site : sites) EXPECT_EQ(shown(site), fmt::format("k: {}", 13000 + steps));
}

TEST(Merge, histories_stay_short_while_a_third_site_is_away) {
  TestSites sites(3);
  call_all(sites, 2, "HSET k f away g away");
  for (int i = 0; i < 1000; ++i) {
    for (const std::size_t site : {0U, 1U}) call_all(sites, site, fmt::format("HSET k f {}", i));
    for (const std::size_t site : {0U, 1U}) (void)sites[site].take(sites[1 - site]);
    ASSERT_LT(history_bytes(sites[0]), 250'000U);
  }
  ASSERT_TRUE(sites.settle());
  for (TestSite& site : sites) EXPECT_EQ(shown(site), "k: f=999 g=away");
}

// ---- All short histories.

// Each step: a site takes all that some others have, and writes.
class AllHistories {
 public:
  AllHistories(Bytes before, Bytes commands, std::size_t length)
      : before_(before), commands_(commands_in(commands)), length_(length) {}

  std::uint64_t count = 0;
  void explore() {
    if (steps_.size() == length_) return run();
    unsigned has[3] = {}, named = 0;  // by site, a bit for each step
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      has[steps_[i].site] = steps_[i].seen | 1U << i;
      named = std::max(named, steps_[i].site + 1);
    }
    for (unsigned site = 0; site < std::min(3U, named + 1); ++site) {
      std::set<unsigned> tried;
      for (unsigned from = 0; from < 8; ++from) {
        unsigned seen = has[site];
        for (unsigned other = 0; other < 3; ++other) seen |= (from >> other & 1) * has[other];
        if (!tried.insert(seen).second) continue;
        for (std::size_t command = 0; command < commands_.size(); ++command) {
          steps_.push_back({site, from & ~(1U << site), seen, command});
          if (!testing::Test::HasFailure()) explore();
          steps_.pop_back();
        }
      }
    }
  }

 private:
  struct Step {
    unsigned site, from, seen;
    std::size_t command;
  };

  // The sites take the writes of the others in different orders, and all of them twice: merging is
  // commutative, associative and idempotent if they agree, without any repair.
  void run() {
    ++count;
    for (TestSite& site : sites_) site.start();
    call_all(sites_, 0, before_);
    sites_.exchange();
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      for (unsigned other = 0; other < 3; ++other)
        if ((steps_[i].from >> other & 1) != 0) (void)sites_[steps_[i].site].take(sites_[other]);
      sites_.advance(1);
      TestWords words = commands_[steps_[i].command];
      std::ranges::replace(words, std::string("#"), std::to_string(1U << i));
      (void)sites_[steps_[i].site].call(words);
    }
    sites_.exchange();
    for (const Section& section : sites_[1].sections()) {
      Block out(sites_[0]);
      (void)sites_[0].site().take(section, Slots::all(), out);
      sites_[0].site().finish(out);
    }
    EXPECT_TRUE(sites_.agree()) << story();
    if (commands_[0][0] == "INCRBY") {
      EXPECT_EQ(shown(sites_[0]), counter()) << story();
    }
  }

  // The latest SET that no reset had seen, and all increments that none had seen.
  std::string counter() const {
    unsigned removed = 0;
    std::optional<unsigned> base, sum;
    for (const Step& step : steps_) removed |= step.command != 0 ? step.seen : 0;
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      if ((removed >> i & 1) != 0) continue;
      if (steps_[i].command == 0) sum = sum.value_or(0) + (1U << i);
      if (steps_[i].command == 1) base = 1U << i;
    }
    return base || sum ? fmt::format("k: {}", base.value_or(0) + sum.value_or(0)) : "";
  }

  std::string story() const {
    std::string text;
    for (const Step& step : steps_)
      text += fmt::format("{} takes of {:03b}: {}\n", step.site, step.from,
                          fmt::join(commands_[step.command], " "));
    return text;
  }

  const Bytes before_;
  const std::vector<TestWords> commands_;
  const std::size_t length_;
  TestSites sites_{3};
  std::vector<Step> steps_;
};

TEST(Merge, three_sites_agree_in_every_short_history) {
  constexpr std::pair<Bytes, Bytes> kAlphabets[] = {
      {"", "INCRBY k #; SET k #; DEL k"},
      {"HSET k f 0", "HSET k f #; HINCRBY k f #; HDEL k f"},
      {"RPUSH k x", "RPUSH k #; LPOP k; LINSERT k AFTER x #"},
      {"XADD k 1-1 f x", "XADD k 2-* f #; XTRIM k MAXLEN 1; DEL k"},
      {"JSON.SET k $ [0,0]", "JSON.SET k $[0] #; JSON.NUMINCRBY k $[1] #; JSON.SET k $ [9,9]"},
      {"", "SADD k #; RPUSH k #; DEL k"}};
  const std::size_t length = std::getenv("BANYAN_SOAK") ? 5 : 3;
  for (const auto& [before, commands] : kAlphabets) {
    AllHistories all(before, commands, length);
    all.explore();
    EXPECT_GT(all.count, 100U);
    RecordProperty("histories", std::to_string(all.count));
  }
}

}  // namespace
}  // namespace banyan::active

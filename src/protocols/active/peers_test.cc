// When writes come to rest, and what a site gets that was away for longer than the journal reaches.
#include <gtest/gtest.h>

#include "protocols/active/site_for_test.h"
#include "protocols/active/writes_for_test.h"

namespace banyan::active {
namespace {

using Keys = std::map<std::string, std::string>;

void write_all(TestSites& sites, std::size_t site,
               const std::vector<std::vector<std::string>>& all) {
  for (const std::vector<std::string>& words : all) {
    sites.advance(1);
    ASSERT_FALSE(sites[site].call(words).starts_with('-')) << words[0];
  }
}

// Returns which one has copied the other.
std::size_t copy_one(TestSites& sites) {
  const Slots first = sites[0].plan(sites[1]).copy, second = sites[1].plan(sites[0]).copy;
  EXPECT_NE(first.empty(), second.empty());
  const std::size_t copier = first.empty() ? 1 : 0;
  sites[copier].copy(sites[1 - copier], first.empty() ? second : first);
  EXPECT_TRUE(sites.settle() && sites.agree());
  return copier;
}

TEST(Rest, waits_for_all_sites_and_for_what_they_wrote_meanwhile) {
  TestSites sites(3);
  write_all(sites, 0, {{"SET", "k", "a"}});
  write_all(sites, 2, {{"SET", "k", "c"}});
  (void)sites[1].take(sites[0]);
  (void)sites[0].take(sites[1]);
  sites[0].maintain();
  EXPECT_FALSE(sites[0].site().journal().empty()) << "the third site lacks it";
  (void)sites[2].take(sites[0]);
  (void)sites[0].take(sites[2], 0);
  sites[0].maintain();
  EXPECT_FALSE(sites[0].site().journal().empty()) << "its concurrent write is still to come";
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(sites[0].site().journal().index_bytes(), 0U);
}

TEST(Rest, a_write_stays_while_one_that_it_makes_void_does) {
  TestSites sites(3);
  write_all(sites, 0, {{"SET", "k", "a"}});
  write_all(sites, 1, {{"SADD", "k", "b"}});
  for (const std::size_t site : {1U, 2U}) (void)sites[site].take(sites[0]);
  for (const std::size_t site : {1U, 2U}) (void)sites[0].take(sites[site]);
  sites[0].maintain();
  write_all(sites, 2, commands_in("DEL k; SADD k c; DEL k"));
  ASSERT_TRUE(sites.settle());
  for (TestSite& site : sites) EXPECT_EQ(site.content(), Keys());
}

// The second site's write is still in the journal when the one that it had not seen is gone.
TEST(Rest, a_write_whose_rival_is_trimmed_does_not_mislead_the_merge) {
  struct Case {
    Bytes trimmed, kept, later;
    Keys outcome;
  };
  const Case cases[] = {
      {"SADD k a", "SADD k b; DEL k", "DEL k", {}},
      {"SET k a", "SADD k b", "APPEND k c", {{"k", "ac until:1800000000000"}}},
      {"HSET k f 1 g 2", "SADD k b", "HDEL k f", {{"k", "g=2 until:1800000000000"}}}};
  for (const Case& each : cases) {
    TestSites sites(2);
    write_all(sites, 0, commands_in(each.trimmed));
    const Progress first = sites[0].site().has();
    write_all(sites, 1, commands_in(each.kept));
    sites.exchange();
    Site::write_trim(first, sites[0].site().has(), sites[0]);
    write_all(sites, 0, {{"PEXPIREAT", "k", "1800000000000"}});
    write_all(sites, 1, commands_in(each.later));
    ASSERT_TRUE(sites.settle());
    for (TestSite& site : sites) EXPECT_EQ(site.content(), each.outcome) << each.later;
  }
}

TEST(Rest, writers_of_the_past_are_forgotten) {
  TestSites sites(2);
  for (int i = 0; i < 20; ++i) {
    sites[0].fail_over();
    write_all(sites, 0, {{"INCR", "k"}});
    write_all(sites, 1, {{"INCR", "k"}});
    ASSERT_TRUE(sites.settle());
    sites.advance(3'600'000);
  }
  EXPECT_LE(sites[1].site().has().spans()[0].seen.dots().size(), 3U);
  EXPECT_EQ(sites[1].content(), (Keys{{"k", "40"}}));
}

TEST(Rest, writers_stay_few_when_a_node_keeps_restarting_and_a_clock_was_ahead) {
  TestSites sites(2);
  sites[1].clock() += 100'000'000;
  write_all(sites, 1, {{"INCR", "k"}});
  sites[1].clock() -= 100'000'000;
  for (int i = 0; i < 100; ++i) {
    sites[0].fail_over();
    write_all(sites, 0, {{"INCR", "k"}});
    ASSERT_TRUE(sites.settle());
    sites.advance(10'000);
    ASSERT_LE(sites[1].site().has().spans()[0].seen.dots().size(), 20U);
  }
  EXPECT_EQ(sites[1].content(), (Keys{{"k", "101"}}));
}

TEST(Sections, the_later_write_wins_though_a_clock_was_ahead) {
  TestSites sites(2);
  sites[1].clock() += 100'000'000;
  write_all(sites, 1, {{"SET", "k", "ahead"}});
  sites[1].clock() -= 100'000'000;
  write_all(sites, 1, {{"SET", "k", "right"}});
  ASSERT_TRUE(sites.settle());
  for (const std::size_t later : {0U, 1U}) {
    write_all(sites, 1 - later, {{"SET", "k", "earlier"}});
    sites.advance(100);
    write_all(sites, later, {{"SET", "k", "later"}});
    ASSERT_TRUE(sites.settle());
    EXPECT_EQ(sites[0].content(), (Keys{{"k", "later"}}));
  }
}

TEST(Sections, one_is_not_taken_before_what_its_writer_had_seen) {
  TestSites sites(3);
  write_all(sites, 0, {{"SET", "k", "a"}});
  (void)sites[1].take(sites[0]);
  write_all(sites, 1, {{"APPEND", "k", "b"}});
  Block out(sites[2]);
  EXPECT_EQ(sites[2].site().take(sites[1].site().journal().last(), Slots::all(), out),
            Site::TakeResult::early);
}

// As a promoted replica has: it may have ended the section elsewhere than its primary did.
TEST(Sections, of_one_whose_beginning_is_here_only_the_rest_is_taken) {
  TestSites sites(2);
  const std::string increment = resp::encode_command({"INCR", "k"});
  Section section{
      .site = "b", .writer = 2, .time = 1, .had = std::make_shared<Progress>(Slots::all())};
  Block out(sites[0]);
  std::string bytes;
  for (int count = 1; count <= 2; ++count) {
    section.bytes = bytes += increment;
    section.to = section.bytes.size();
    EXPECT_EQ(sites[0].site().take(section, Slots::all(), out), Site::TakeResult::taken);
  }
  sites[0].site().finish(out);
  EXPECT_EQ(sites[0].content(), (Keys{{"k", "2"}}));
}

TEST(Copy, keeps_what_both_sides_changed) {
  for (const std::size_t busier : {0U, 1U}) {
    TestSites sites(2, true);
    write_all(sites, 0,
              {{"MSET", "n", "10", "gone0", "x", "gone1", "x", "reset", "5", "s", "x"},
               {"HSET", "h", "f", "1", "g", "1", "old0", "x", "old1", "x"},
               {"RPUSH", "l", "x"}});
    ASSERT_TRUE(sites.settle());
    write_all(sites, 0, {{"INCR", "n"}});
    (void)sites[1].take(sites[0]);  // without the first site hearing of it
    sites.advance(1000);
    for (const std::size_t site : {0U, 1U}) {
      const std::string own = std::to_string(site);
      write_all(sites, site,
                {{"INCRBY", "n", "100"},
                 {"DEL", "gone" + own},
                 {"SET", "new" + own, own},
                 {"HINCRBY", "h", "f", "2"},
                 {"HDEL", "h", "old" + own},
                 {"SET", "s", own},
                 {"RPUSH", "l", "x"},
                 {"XADD", "x", "1-*", "f", own}});
      sites.advance(20'000);
      write_all(sites, site, {{"INCRBY", "n", "1000"}});
    }
    write_all(sites, 0, {{"DEL", "reset"}, {"INCR", "reset"}, {"RPUSH", "l", "y"}});
    write_all(sites, 1, {{"INCRBY", "reset", "20"}});
    write_all(sites, busier, {{"SET", "s2", std::string(2000, 'x')}, {"DEL", "s2"}});
    for (TestSite& site : sites) site.maintain(0);
    EXPECT_EQ(copy_one(sites), 1 - busier);
    EXPECT_EQ(sites[0].content(), (Keys{{"h", "f=5 g=1"},
                                        {"l", "x x y"},
                                        {"n", "2211"},
                                        {"new0", "0"},
                                        {"new1", "1"},
                                        {"reset", "21"},
                                        {"s", "1"},
                                        {"x", "1-0=0 1-1=1"}}));
    EXPECT_EQ(sites[0].site().traces().keys() + sites[1].site().traces().keys(), 0U);
  }
}

TEST(Copy, traces_take_few_bytes_a_key_however_often_it_was_written) {
  TestSites sites(2, true);
  write_all(sites, 0, {{"SET", "{t}n", "5"}, {"SET", "{t}gone", "x"}});
  ASSERT_TRUE(sites.settle());
  for (int i = 0; i < 4000; ++i) {
    write_all(sites, 0, {{"SET", "{t}" + std::to_string(i % 1000), "x"}, {"INCR", "{t}n"}});
    if (i == 0) sites.advance(20'000);
    if (i == 3000) write_all(sites, 0, commands_in("SADD {t}s a b; SREM {t}s a; DEL {t}gone"));
    if (i == 3500) sites[0].fail_over();
    sites[0].maintain(0);
  }
  EXPECT_LT(sites[0].site().traces().memory_bytes(), 40'000U);
  write_all(sites, 1, commands_in("INCR {t}n; SADD {t}s c"));
  sites[1].maintain(0);
  (void)copy_one(sites);
  const Keys content = sites[1].content();
  EXPECT_EQ(content.size(), 1002U);
  EXPECT_EQ(content.at("{t}n") + " " + content.at("{t}s"), "4006 b c");
}

TEST(Copy, leaves_out_equal_values_and_writes_only_changed_cells_again) {
  TestSites sites(2, true);
  const std::string large(100'000, 'x');
  write_all(sites, 0, {{"SET", "k", large}, {"HSET", "h", "f", large}, {"SADD", "s", "x"}});
  ASSERT_TRUE(sites.settle());
  write_all(sites, 0,
            {{"SADD", "s", "y"},
             {"HSET", "t", "f", "1"},
             {"HPEXPIREAT", "t", "1800000000000", "FIELDS", "1", "f"}});
  write_all(sites, 1, {{"SET", "other", std::string(2000, 'x')}});
  for (TestSite& site : sites) site.maintain(0);
  const std::size_t before = sites[0].transactions;
  EXPECT_LT(sites[0].copy(sites[1], Slots::all()), 3000U);
  EXPECT_EQ(sites[0].transactions, before + 1) << "a crash must not keep the copy alone";
  write_all(sites, 1, {{"SREM", "s", "x"}, {"DEL", "k", "h", "other"}});
  ASSERT_TRUE(sites.settle());
  for (TestSite& site : sites) {
    EXPECT_EQ(site.content(), (Keys{{"s", "y"}, {"t", "f:until:1800000000000 f=1"}}));
    EXPECT_EQ(site.site().heap_bytes(), 0U);
  }
}

TEST(Copy, a_site_that_has_begun_goes_on_though_it_has_written_more) {
  TestSites sites(2, true);
  write_all(sites, 0, {{"SET", "k", std::string(2000, 'x')}});
  write_all(sites, 1, {{"SET", "k", "v"}});
  for (TestSite& site : sites) site.maintain(0);
  Standing asking = Standing::of(sites[0].site(), Slots::all(), sites[0]);
  const Standing asked = Standing::of(sites[1].site(), Slots::all(), sites[1]);
  EXPECT_TRUE(make_plan(asking, asked, false).copy.empty());
  asking.copying = Slots::of(5, 9);
  EXPECT_EQ(make_plan(asking, asked, false).copy, asking.copying);
}

TEST(Copy, a_site_that_lost_everything_keeps_its_new_writes) {
  TestSites sites(2, true);
  write_all(sites, 0, {{"SET", "n", "10"}, {"SADD", "s", "x"}});
  ASSERT_TRUE(sites.settle());
  sites[0].start();
  write_all(sites, 0, {{"INCR", "n"}, {"SADD", "s", "y"}, {"SET", "k", std::string(2000, 'x')}});
  sites[0].maintain(0);
  EXPECT_EQ(copy_one(sites), 0U);
  EXPECT_EQ(sites[1].content()["n"], "11");
  EXPECT_EQ(sites[1].content()["s"], "x y");
}

TEST(Copy, a_site_that_went_back_in_time_keeps_its_removals_and_gets_what_it_lost) {
  TestSites sites(2, true);
  const auto early = commands_in(
      "MSET gone 1 n 5 expiring 1; SADD s x y; SADD last x; HSET h f 1 g 1; ZADD z 1 x 2 y;"
      "RPUSH l x; RPUSH dropped x; SADD popped x");
  write_all(sites, 0, early);
  ASSERT_TRUE(sites.settle());
  const std::string snapshot = sites[1].site().save();
  write_all(sites, 0, commands_in("SADD s lost; SADD last lost; RPUSH l lost; SADD popped lost"));
  ASSERT_TRUE(sites.settle());
  sites[1].restore(snapshot, early);
  write_all(sites, 1,
            commands_in("DEL gone n dropped; INCR n; SREM s x; SREM last x; HDEL h f; ZREM z x;"
                        "LPOP l; dEL expiring; SPOP popped 5"));
  EXPECT_EQ(copy_one(sites), 1U);
  Keys content = sites[0].content();
  EXPECT_TRUE(content["popped"].contains("lost"));
  content.erase("popped");
  EXPECT_TRUE(content.extract("l").mapped().ends_with("lost"));
  EXPECT_EQ(content, (Keys{{"expiring", "1"},
                           {"h", "g=1"},
                           {"last", "lost"},
                           {"n", "1"},
                           {"s", "lost y"},
                           {"z", "y=2"}}));
  EXPECT_TRUE(sites[1].conflicts.empty());
}

TEST(Copy, a_site_that_was_given_up_tells_what_may_have_been_the_later_write) {
  TestSites sites(2, true);
  write_all(sites, 0, commands_in("MSET price sunday stock 1"));
  ASSERT_TRUE(sites.settle());
  write_all(sites, 1, commands_in("SET price monday; DEL stock"));
  Site::write_given_up({"b"}, sites[0]);
  write_all(sites, 0, commands_in("MSET price friday stock 2"));
  sites[0].maintain();
  Site::write_given_up({}, sites[0]);
  EXPECT_EQ(copy_one(sites), 1U);
  EXPECT_EQ(sites[0].content(), (Keys{{"price", "monday"}, {"stock", "2"}}));
  std::string told;
  for (const Conflict& conflict : sites[1].conflicts) {
    EXPECT_EQ(conflict.kind, Conflict::Kind::uncertain);
    told += conflict.key + "=" + conflict.lost + " ";
  }
  EXPECT_EQ(told, "price=friday stock= ");
}

TEST(Copy, a_site_that_was_given_up_for_hours_keeps_its_writes) {
  TestSites sites(2, true);
  write_all(sites, 1, {{"INCR", "n"}});
  ASSERT_TRUE(sites.settle());
  Site::write_given_up({"b"}, sites[0]);
  for (int hour = 0; hour < 3; ++hour) {
    for (const std::size_t site : {0U, 1U}) write_all(sites, site, {{"INCR", "n"}});
    sites[0].maintain();
    sites.advance(3'600'000);
  }
  Site::write_given_up({}, sites[0]);
  sites[0].maintain();
  EXPECT_EQ(copy_one(sites), 1U);
  EXPECT_EQ(sites[0].content(), (Keys{{"n", "7"}}));
}

TEST(Copy, sites_with_data_that_the_other_never_had_refuse_each_other) {
  TestSites sites(2, true);
  for (const std::size_t site : {0U, 1U}) {
    sites[site].peers().set_names({});
    write_all(sites, site, {{"SET", "k", "v"}});
    sites[site].maintain();
  }
  EXPECT_EQ(sites[0].plan(sites[1]).refused, Slots::all());
  write_all(sites, 0, {{"DEL", "k"}});
  EXPECT_EQ(sites[0].plan(sites[1]).copy, Slots::all());
  EXPECT_TRUE(sites[1].plan(sites[0]).copy.empty());
  sites[0].copy(sites[1], Slots::all());
  EXPECT_EQ(sites[0].content(), (Keys{{"k", "v"}})) << "it has deleted only its own key";
}

}  // namespace
}  // namespace banyan::active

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
    sites[0].write_note(Note::trimmed, pack_all(first, sites[0].site().has(), Progress()));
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

// The second site copies the first. `outcome` is the value of k, and then what was set aside.
struct CopyStory {
  Bytes before, theirs, ours, outcome;
};
enum class Kept : std::uint8_t { in_journal, as_traces, at_rest };

void expect_stories(Kept theirs, Kept ours, std::initializer_list<CopyStory> stories) {
  TestSites sites(2, true);
  for (const CopyStory& story : stories) {
    for (TestSite& site : sites) site.start();
    write_all(sites, 0, commands_in("SET other 1; " + std::string(story.before)));
    ASSERT_TRUE(sites.settle());
    write_all(sites, 0, commands_in("SET other 2"));
    sites[0].maintain(0);
    write_all(sites, 0, commands_in(story.theirs));
    const Progress all = sites[0].site().has();
    if (theirs != Kept::in_journal)
      sites[0].write_note(Note::trimmed,
                          pack_all(all, theirs == Kept::at_rest ? all : Progress(), Progress()));
    write_all(sites, 1, commands_in(story.ours));
    sites[1].maintain(ours == Kept::in_journal ? SIZE_MAX : 0);
    sites[1].copy(sites[0]);
    EXPECT_TRUE(sites.settle() && sites.agree()) << story.ours;
    EXPECT_EQ(sites[0].content()["k"] + sites[1].dropped, story.outcome) << story.ours;
  }
}

TEST(Copy, replays_the_writes_of_the_journal) {
  for (const Kept theirs : {Kept::in_journal, Kept::as_traces, Kept::at_rest})
    expect_stories(
        theirs, Kept::in_journal,
        {{"SET k 1", "INCRBY k 2", "INCRBY k 4", "7"},
         {"SET k @", "SETBIT k 7 1", "SETBIT k 6 1; APPEND k x", "Cx"},
         {"SET k 1 PXAT 1800000000000", "DEL k", "INCR k", "1 until:1800000000000"},
         {"SET k 1 PX 2", "PERSIST k", "EXISTS k; INCR k", "2"},
         {"", "SET k 5 PX 1", "EXISTS k; INCR k", "1"},
         {"SET k 1", "", "DEL none k", ""},
         {"SADD k x y", "SADD k z", "SPOP k 9", "z"},
         {"HSET k f 1", "HSET k g 2", "HDEL k f; HSETNX k g 3", "g=3"},
         {"RPUSH k a b", "LPOP k; RPUSH k c", "LPOP k 2; RPUSH k c", "c c"},
         {"RPUSH k a b c", "LPUSH k d", "LTRIM k 1 -1; LSET k 0 e; LMOVE k k RIGHT LEFT", "c d e"},
         {"", "SET k text", "SADD k x", "text[x]"},
         {"XGROUP CREATE k g 0 MKSTREAM", "XADD k 1-1 f a",
          "XADD k 2-1 f b; XREADGROUP GROUP g c STREAMS k >",
          "1-1=a 2-1=b g@2-1,1-1:active:late,2-1:c"},
         {"XGROUP CREATE k g 0 MKSTREAM", "XADD k 2-1 f a; XREADGROUP GROUP g c STREAMS k >",
          "XADD k 1-1 f b", "1-1=b 2-1=a g@2-1,1-1:active:late,2-1:c"}});
}

TEST(Copy, a_replayed_removal_spares_concurrent_additions_or_sets_them_aside) {
  expect_stories(Kept::in_journal, Kept::in_journal,
                 {{"SET k 1", "INCR k", "SET k 100", "101"},
                  {"SADD k x", "SADD k y", "DEL k", "y"},
                  {"SADD k x", "SADD k x", "SREM k x", "x"},
                  {"SET k a", "SET k b", "DEL k", "b"}});
  for (const Kept theirs : {Kept::as_traces, Kept::at_rest})
    expect_stories(
        theirs, Kept::in_journal,
        {{"SADD k x", "SADD k y", "DEL k", "[x y]"},
         {"SET k 1", "INCR k", "SET k 0", "0[2]"},
         {"", "XADD k 1-1 f a", "XADD k 2-1 f b; XADD k MAXLEN 1 3-1 f c", "3-1=c[1-1=a]"}});
}

TEST(Copy, the_last_resort_decides_whole_keys_and_sets_the_loser_aside) {
  expect_stories(Kept::as_traces, Kept::as_traces,
                 {{"SET k 1", "INCR k", "SET own 1", "2"},
                  {"SET k 1", "DEL k", "SET own 1", ""},
                  {"RPUSH k a b", "", "LPOP k", "b"},
                  {"SET k 1", "", "DEL k", ""},
                  {"SET k 1", "INCRBY k 2", "INCRBY k 4", "5[3]"},
                  {"SET k 1", "INCR k", "DEL k", "[2]"}});
  expect_stories(Kept::at_rest, Kept::as_traces, {{"SET k 1", "INCRBY k 2", "INCRBY k 4", "3[5]"}});
}

TEST(Copy, a_site_that_has_a_write_does_not_take_its_replay) {
  TestSites sites(3, true);
  write_all(sites, 0, {{"INCRBY", "n", "100"}});
  sites[0].maintain(0);
  write_all(sites, 1, {{"INCR", "n"}});
  (void)sites[2].take(sites[1]);
  write_all(sites, 2, {{"INCRBY", "n", "1000"}});
  for (const std::size_t site : {1U, 2U}) sites[site].copy(sites[0]);
  for (const std::size_t site : {1U, 2U}) (void)sites[0].take(sites[site]);
  EXPECT_EQ(sites[0].verdict, Site::TakeResult::too_old);
  write_all(sites, 2, {{"INCRBY", "n", "10"}});
  sites[2].copy(sites[0]);
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(sites[1].content(), (Keys{{"n", "1111"}}));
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
  (void)copy_one(sites);
  const Keys content = sites[1].content();
  EXPECT_EQ(content.size(), 1002U);
  EXPECT_EQ(content.at("{t}n") + " " + content.at("{t}s"), "4006 b c");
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

TEST(Copy, a_site_that_was_given_up_tells_what_may_have_been_the_later_write) {
  TestSites sites(2, true);
  write_all(sites, 0, commands_in("MSET price sunday stock 1"));
  ASSERT_TRUE(sites.settle());
  write_all(sites, 1, commands_in("SET price monday; DEL stock"));
  sites[0].write_note(Note::given_up, pack_all(std::set<std::string>{"b"}));
  write_all(sites, 0, commands_in("MSET price friday stock 2"));
  sites[0].maintain();
  sites[0].write_note(Note::given_up, pack_all(std::set<std::string>{}));
  EXPECT_EQ(copy_one(sites), 1U);
  EXPECT_EQ(sites[0].content(), (Keys{{"price", "monday"}}));
  EXPECT_EQ(sites[1].dropped, "[friday][2]");
}

TEST(Copy, a_site_that_was_given_up_for_hours_keeps_its_writes) {
  TestSites sites(2, true);
  write_all(sites, 1, {{"INCR", "n"}});
  ASSERT_TRUE(sites.settle());
  sites[0].write_note(Note::given_up, pack_all(std::set<std::string>{"b"}));
  for (int hour = 0; hour < 3; ++hour) {
    for (const std::size_t site : {0U, 1U}) write_all(sites, site, {{"INCR", "n"}});
    sites[0].maintain();
    sites.advance(3'600'000);
  }
  sites[0].write_note(Note::given_up, pack_all(std::set<std::string>{}));
  sites[0].maintain();
  EXPECT_EQ(copy_one(sites), 1U);
  EXPECT_EQ(sites[0].content(), (Keys{{"n", "7"}}));
}

TEST(Copy, a_site_that_has_deleted_the_data_that_the_other_never_had_copies_it) {
  TestSites sites(2, true);
  for (const std::size_t site : {0U, 1U}) {
    sites[site].peers().set_names({});
    write_all(sites, site, {{"SET", "k", "v"}});
    sites[site].maintain();
  }
  write_all(sites, 0, {{"DEL", "k"}});
  EXPECT_EQ(sites[0].plan(sites[1]).copy, Slots::all());
  EXPECT_TRUE(sites[1].plan(sites[0]).copy.empty());
  sites[0].copy(sites[1], Slots::all());
  EXPECT_EQ(sites[0].content(), (Keys{{"k", "v"}})) << "it has deleted only its own key";
}

}  // namespace
}  // namespace banyan::active

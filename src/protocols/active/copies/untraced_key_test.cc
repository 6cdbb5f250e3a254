// Sites that each have data at rest that the other never had.
#include "protocols/active/copies/untraced_key.h"

#include <gtest/gtest.h>

#include "protocols/active/site_for_test.h"
#include "protocols/active/writes_for_test.h"

namespace banyan::active {
namespace {

using Keys = std::map<std::string, std::string>;

void write_to(TestSites& sites, std::size_t site, Bytes commands) {
  for (const std::vector<std::string>& words : commands_in(commands)) {
    sites.advance(1);
    ASSERT_FALSE(sites[site].call(words).starts_with('-')) << words[0];
  }
}

// The site starts from a file that has the keys which these commands make, and no state.
void rebuild(TestSites& sites, std::size_t site, Bytes backup) {
  sites[site].start();
  write_to(sites, site, backup);
  sites[site].log(0, resp::encode_command({"PING", note_text(Note::stamp, "0:0")}), 0);
  sites[site].fail_over();
  sites[site].write_note(Note::slots, pack_all(Slots::all(), true));
}

// The site makes these writes while it has forgotten all others.
void write_apart(TestSites& sites, std::size_t site, Bytes commands) {
  const std::vector<std::string> names = sites[site].others();
  sites[site].write_note(Note::given_up,
                         pack_all(std::set<std::string>{names.begin(), names.end()}));
  write_to(sites, site, commands);
  sites[site].maintain();
  sites[site].write_note(Note::given_up, pack_all(std::set<std::string>{}));
}

// Checks that both sites plan the same copy, and makes it.
void expect_copy(TestSites& sites, std::size_t copier, std::size_t source) {
  const Plan plan = sites[copier].plan(sites[source]), other = sites[source].plan(sites[copier]);
  ASSERT_EQ(plan.copy, Slots::all());
  ASSERT_TRUE(other.copy.empty() && other.follow.empty());
  sites[copier].copy(sites[source]);
  (void)sites[source].take(sites[copier]);
}

// `outcome` is the value of k, and then what was set aside.
struct UntracedStory {
  Bytes before{}, theirs{}, ours{}, ours_in_journal{}, outcome;
};

void expect_outcome(TestSites& sites, std::size_t copier, const UntracedStory& story) {
  write_to(sites, copier, story.ours_in_journal);
  expect_copy(sites, copier, 1 - copier);
  EXPECT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(sites[0].content()["k"] + sites[copier].dropped, story.outcome)
      << story.before << " | " << story.theirs << " | " << story.ours << " | "
      << story.ours_in_journal;
}

TEST(Untraced, an_old_backup_brings_nothing_back_and_later_writes_are_kept) {
  const UntracedStory stories[] = {
      {"SET k 1", "", "", "", "1"},
      {"SET k 1", "INCRBY k 50", "", "", "51[1]"},
      {"SET k 1", "DEL k", "", "", "[1]"},
      {"SET k 1", "DEL k other", "", "", "[1][1]"},
      {"SET k 1 PX 2", "DEL k", "", "", ""},
      {"SET k 1", "PEXPIREAT k 1800000000000", "", "", "1 until:1800000000000[1]"},
      {"SET k 1", "", "", "INCR k", "2"},
      {"SET k 1", "INCRBY k 50", "", "INCR k", "52[2]"},
      {"SET k 1", "", "", "DEL k", ""},
      {"SET k 1", "INCR k", "", "FLUSHDB", "2"},
      {"", "", "", "RPUSH k a", "a"},
      {"HSET k old 1", "DEL k", "", "HSET k new 2", "new=2[old=1 new=2]"},
      {"SET k 1", "INCR k", "SET k 7", "", "2[7]"},
      {"", "", "SET k 7", "", "[7]"}};
  TestSites sites(2, true);
  for (const UntracedStory& story : stories)
    for (const std::size_t rebuilt : {0U, 1U}) {
      const std::string backup = "SET other 1; " + std::string(story.before);
      for (TestSite& site : sites) site.start();
      write_to(sites, 1 - rebuilt, backup);
      ASSERT_TRUE(sites.settle());
      write_apart(sites, 1 - rebuilt, story.theirs);
      sites[1 - rebuilt].fail_over();
      rebuild(sites, rebuilt, backup);
      write_apart(sites, rebuilt, story.ours);
      sites.advance(5);
      if (story.ours_in_journal == "FLUSHDB") sites[rebuilt].flush();
      UntracedStory rest = story;
      if (story.ours_in_journal == "FLUSHDB") rest.ours_in_journal = "";
      expect_outcome(sites, rebuilt, rest);
    }
}

// Site 1 has forgotten site 0, in which the key expires after each series of writes.
TEST(Untraced, an_expiry_counts_if_the_site_that_copies_has_set_its_deadline) {
  const UntracedStory stories[] = {
      {"SET k 1", "", "PEXPIRE k 5", "", "[1]"},
      {"SET k 1", "", "PEXPIRE k 5", "INCR k; PEXPIRE k 5", "[1]"},
      {"SADD k a", "", "DEL k; SADD k b; PEXPIRE k 5", "SADD k c; PEXPIRE k 5", "[a]"},
      {"SET k 1 PX 50", "PERSIST k", "", "", "1"}};
  TestSites sites(2, true);
  for (const UntracedStory& story : stories) {
    for (TestSite& site : sites) site.start();
    write_to(sites, 0, story.before);
    ASSERT_TRUE(sites.settle());
    write_apart(sites, 1, "SET other 1; " + std::string(story.theirs));
    for (const Bytes writes : {story.ours, story.ours_in_journal, story.ours_in_journal}) {
      write_to(sites, 0, writes);
      sites.advance(100);
      sites[0].expire();
    }
    expect_outcome(sites, 0, {story.before, story.theirs, story.ours, "", story.outcome});
  }
}

TEST(Untraced, a_renewed_field_that_the_other_site_lacks_is_set_aside) {
  TestSites sites(2, true);
  write_to(sites, 0, "HSET k f 1 g 2; HPEXPIRE k 50 FIELDS 1 f");
  ASSERT_TRUE(sites.settle());
  write_to(sites, 0, "HPERSIST k FIELDS 1 f");
  sites.advance(100);
  sites[1].rules().lifetimes().horizon.final_before = store::kNever;
  sites[1].expire();
  write_apart(sites, 1, "SET other 1");
  expect_outcome(sites, 0, {.outcome = "g=2[g=2 f=1]"});
}

TEST(Untraced, sites_that_forgot_each_other_keep_what_only_one_has) {
  const UntracedStory stories[] = {
      {"", "", "SET k ours", "", "ours"},
      {"", "SET k theirs", "", "", "theirs"},
      {"", "SET k theirs", "SET k ours", "", "theirs[ours]"},
      {"", "SET k theirs PX 1", "SET k ours", "", "ours"},
      {"", "", "SET k ours PX 1", "", ""},
      {"", "", "RPUSH k a", "RPUSH k b", "a b"},
      {"RPUSH k a", "", "RPUSH k b", "RPUSH k c", "a c[a b c]"},
      {"SET k 1", "", "", "DEL k", ""},
      {"", "HSET k f 1 g 2", "HSET k g 2 f 1", "", "f=1 g=2"},
      {"", "HSET k f 1 g 2", "HSET k f 2 g 1", "", "f=1 g=2[f=2 g=1]"},
      {"", "SADD k a b", "SADD k b a", "", "a b"},
      {"", "RPUSH k a b", "RPUSH k b a", "", "a b[b a]"},
      {"SET k 1 PX 9000", "", "PEXPIREAT k 1800000000000", "", "1 until:1800000000000"},
      {"SET k 1 PX 9000", "PEXPIREAT k 1800000000000", "", "", "1 until:1800000000000"},
      {"SET k 1", "PEXPIREAT k 1800000000000", "", "", "1 until:1800000000000[1]"}};
  TestSites sites(2, true);
  for (const UntracedStory& story : stories) {
    for (TestSite& site : sites) site.start();
    write_to(sites, 0, "SET other 1; " + std::string(story.before));
    ASSERT_TRUE(sites.settle());
    write_apart(sites, 0, "SET a " + std::string(500, 'x') + "; " + std::string(story.theirs));
    write_apart(sites, 1, "SET b 1; " + std::string(story.ours));
    sites.advance(5);
    expect_outcome(sites, 1, story);
    EXPECT_TRUE(sites[0].content().contains("b") && sites[1].content().contains("a"));
  }
}

TEST(Untraced, a_deletion_that_is_still_known_is_not_undone) {
  TestSites sites(2, true);
  write_to(sites, 0, "SET k 1");
  ASSERT_TRUE(sites.settle());
  write_apart(sites, 0, "SET a 100");
  write_apart(sites, 1, "SET b 1");
  write_to(sites, 0, "DEL k");
  expect_outcome(sites, 1,
                 {.before = "", .theirs = "", .ours = "", .ours_in_journal = "", .outcome = "[1]"});
}

TEST(Untraced, a_site_from_an_old_snapshot_copies_though_it_has_written_more) {
  TestSites sites(2, true);
  write_to(sites, 0, "MSET token valid stock 1");
  ASSERT_TRUE(sites.settle());
  const std::string state = sites[0].site().pack(Slots::all());
  write_to(sites, 1, "DEL token");
  ASSERT_TRUE(sites.settle());
  sites[0].fail_over();
  Block out(sites[0]);
  out.note(0, Note::replaced, state);
  out.run(0, {"SET", "token", "valid"});
  out.commit();
  write_apart(sites, 0, "SET stock 5; SET stock 6; SET stock 7");
  write_apart(sites, 1, "INCR stock");
  expect_copy(sites, 0, 1);
  EXPECT_EQ(sites[0].content(), (Keys{{"stock", "2"}}));
  EXPECT_EQ(sites[0].dropped, "[7][valid]");
}

TEST(Untraced, of_sites_that_were_filled_independently_the_smaller_one_copies) {
  for (const std::size_t small : {0U, 1U}) {
    TestSites sites(2, true);
    rebuild(sites, 1 - small, "MSET a 1 b 2 both large");
    sites[small].peers().set_names({});
    write_to(sites, small, "MSET c 3 both small");
    sites[small].maintain();
    EXPECT_FALSE(is_confirmed(sites[small].site()));
    sites[small].fail_over();
    expect_copy(sites, small, 1 - small);
    ASSERT_TRUE(sites.settle() && sites.agree());
    EXPECT_EQ(sites[0].content(), (Keys{{"a", "1"}, {"b", "2"}, {"both", "large"}, {"c", "3"}}));
    EXPECT_EQ(sites[small].dropped, "[small]");
    EXPECT_TRUE(is_confirmed(sites[0].site()) && is_confirmed(sites[1].site()));
  }
}

TEST(Untraced, four_sites_that_all_forgot_each_other_keep_all_their_keys) {
  TestSites sites(4, true);
  write_to(sites, 0, "SET before 1");
  ASSERT_TRUE(sites.settle());
  for (std::size_t site = 0; site < 4; ++site)
    write_apart(sites, site, "SET own" + std::to_string(site) + " 1");
  for (std::size_t site = 1; site < 4; ++site) expect_copy(sites, site, 0);
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(sites[3].content().size(), 5U);
  for (const TestSite& site : sites) EXPECT_EQ(site.dropped, "");
}

TEST(Untraced, a_rebuilt_site_copies_even_if_others_follow_it_or_it_never_saw_a_write) {
  TestSites sites(2, true);
  rebuild(sites, 1, "MSET a 1 b 2");
  expect_copy(sites, 0, 1);
  ASSERT_TRUE(sites.settle());
  rebuild(sites, 0, "MSET a 1 b 2 c 3");
  Standing rebuilt = Standing::of(sites[0].site(), Slots::all(), sites[0]);
  const Standing intact = Standing::of(sites[1].site(), Slots::all(), sites[1]);
  rebuilt.followed = 2;
  EXPECT_EQ(make_plan(rebuilt, intact, false).untraced, Slots::all());
  EXPECT_TRUE(make_plan(intact, rebuilt, true).copy.empty());
}

// An earlier version ends its notes and its saved state before what is confirmed.
TEST(Untraced, the_writes_that_an_earlier_version_has_put_to_rest_count_as_confirmed) {
  TestSites sites(2, true);
  const auto loads_as_confirmed = [&](Site& site) {
    Packer field;
    site.confirmed().pack(field);
    const std::string saved = site.save();
    const std::size_t at = saved.rfind(field.bytes);
    Site loaded("a", {1, 2});
    EXPECT_TRUE(loaded.load(Bytes(saved).substr(0, at)));
    return is_confirmed(loaded);
  };
  rebuild(sites, 0, "SET k 1");
  EXPECT_FALSE(loads_as_confirmed(sites[0].site())) << "it has only the keys that it began with";
  write_to(sites, 0, "SET k 2");
  Packer note;
  for (int field = 0; field < 2; ++field) sites[0].site().has().pack(note);
  Block out(sites[0]);
  out.note(0, Note::trimmed, note.bytes);
  out.commit();
  EXPECT_TRUE(is_confirmed(sites[0].site()));
  EXPECT_TRUE(loads_as_confirmed(sites[0].site()));
}

TEST(Untraced, a_site_without_peers_raises_no_floor_over_the_writes_of_a_later_one) {
  TestSites sites(2, true);
  for (TestSite& site : sites) site.peers().set_names({});
  write_to(sites, 0, "SET early 1");
  sites[0].maintain();
  for (int hour = 0; hour < 2; ++hour) {
    sites.advance(3'600'000);
    sites[1].fail_over();
    sites[1].peers().set_names({});
    write_to(sites, 1, "MSET late 1 later 2");
    sites[1].maintain();
  }
  expect_copy(sites, 0, 1);
  EXPECT_EQ(sites[1].content().size(), 3U);
}

}  // namespace
}  // namespace banyan::active

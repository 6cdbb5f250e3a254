// An expiry never deletes what another site has renewed, and what nobody has renewed stays away.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "protocols/active/stories_for_test.h"

namespace banyan::active {
namespace {

struct ExpiryStory {
  Bytes shared, steps, outcome;
};

// The shared key has a lifetime of 100 ms.
constexpr ExpiryStory kExpiryStories[] = {
    {"SET k v", "a PEXPIRE k 900 | +200 | b!", "v"},
    {"SET k v", "a PERSIST k | +200 | b! | c!", "v"},
    {"SET k 5", "a INCR k; PEXPIRE k 900 | b INCRBY k 10 | +200 | b INCRBY k 100", "116"},
    {"SET k v", "a PEXPIRE k 900 | +200 | b APPEND k w", "vw"},
    {"SET k v", "a PEXPIRE k 900 | +200 | b SET k w PX 10 | +20 | b!", "w"},
    {"HSET k f 3 g 2", "a HINCRBY k f 1; PEXPIRE k 900 | +200 | b HINCRBY k h 1", "f=4 g=2 h=1"},
    {"HSET k f 3 g 2", "a PEXPIRE k 900 | +200 | b HSET k f 0; HINCRBY k g 1", "f=0 g=3"},
    {"HSET k f 3 g 2", "a PEXPIRE k 900 | c<a | +200 | b! | a<b | c HDEL k f", "g=2"},
    {"SADD k x y", "a PEXPIRE k 900 | +200 | b SADD k z; SREM k z", "x y"},
    {"ZADD k 1 x", "a PEXPIRE k 900 | +200 | b ZINCRBY k 2 x", "x=3"},
    {"RPUSH k x y", "a PEXPIRE k 900; LPOP k | +200 | b RPUSH k u v; LPOP k", "y v"},
    {"RPUSH k x y z", "a PEXPIRE k 900 | c<a | +200 | b! | a<b | c LPOP k; LSET k 0 w", "w z"},
    {"RPUSH k x", "a PEXPIRE k 900 | c<a | +200 | b! | a<b | c<b", "x"},
    {"XADD k 1-1 f x; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k >",
     "a PEXPIRE k 900 | +200 | b XADD k 2-1 f z", "1-1=x 2-1=z g@1-1,1-1:c"},
    {"XADD k 1-1 f x; XADD k 2-1 f z", "a PEXPIRE k 900 | c<a | +200 | b! | a<b | c XDEL k 1-1",
     "2-1=z"},
    {"HSET k f 1 g 1; HPEXPIRE k 50 FIELDS 2 f g",
     "a PERSIST k; HPEXPIRE k 900 FIELDS 1 f | +60 | b HINCRBY k f 1 | b!", "f=2"},
    // A client's deletion wins, whenever the expired copy is gone.
    {"HSET k f 1", "a PEXPIRE k 900 | +200 | b DEL k", ""},
    {"RPUSH k x", "a PEXPIRE k 900 | +200 | b RPUSH k y | a<b | b DEL k", ""},
    {"XADD k 1-1 f x", "a PEXPIRE k 900 | +200 | b XADD k 2-1 f z | a<b | b DEL k", ""},
    {"HSET k f 1", "a PEXPIRE k 900; DEL k | +200 | b HSET k g 1", "g=1"},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b GETDEL k", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b PEXPIRE k 0", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b EXPIREAT k 1", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b GETEX k PXAT 1", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b DELEX k", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b EXPIRE k 5; GETEX k PERSIST; EXPIRE k 0 NX", "v"},
    {"JSON.SET k $ 1", "a PEXPIRE k 900 | +200 | b! | b JSON.DEL k", ""},
    {"SADD k x y", "a PEXPIRE k 900 | +200 | b! | b SREM k x", "y"},
    {"SADD k x y", "a PEXPIRE k 900 | +200 | b! | b SADD k z; SREM k x", "y z"},
    {"XADD k 1-1 f x", "a PEXPIRE k 900 | +200 | b! | b XADD k 2-1 f z; XDEL k 1-1", "2-1=z"},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b SET k w PXAT 1", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b SET k w PXAT 1 GET", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b SET k w PXAT 1 XX; COPY none k", "v"},
    {"SADD k x", "a PEXPIRE k 900 | +200 | b! | b SINTERSTORE k none", ""},
    {"RPUSH k x", "a PEXPIRE k 900 | +200 | b! | b SORT none STORE k", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b BITOP OR k none", ""},
    {"HSET k f 1 g 2", "a PEXPIRE k 900 | +200 | b! | b HGETDEL k FIELDS 1 f", "g=2"},
    {"HSET k f 1 g 2; HPEXPIRE k 50 FIELDS 1 f",
     "a PERSIST k; HPERSIST k FIELDS 1 f | +60 | b! | b HPEXPIRE k 0 FIELDS 1 f", "g=2"},
    // The last field that a client removes or sees expire does not take the parked ones with it.
    {"HSET k f 1 g 2; HPEXPIRE k 50 FIELDS 1 f",
     "a PERSIST k; HPERSIST k FIELDS 1 f | +60 | b! | b HDEL k g", "f=1"},
    {"HSET k f 1; HPEXPIRE k 50 FIELDS 1 f", "a HPERSIST k FIELDS 1 f | +60 | b! | b HSET k g 2",
     "f=1 g=2"},
    // A condition is evaluated only at the client's site.
    {"DEL k", "a SET k v NX | b SET k w NX", "w"},
    {"DEL k", "a SET k v NX PXAT 1800000000000 | b SET k w PXAT 1800000000000 NX", "w"},
    // The ZADD makes the SADD of c void, and the ZREM then ends the key there with its renewal.
    {"DEL k",
     "a SADD k x; PEXPIRE k 60 | b ZADD k 1 z; ZREM k z; SADD k x | c<a | c PEXPIRE k 900 | "
     "c SADD k x | b<a | +200 | b SADD k y | a<b | a<c | b<a | c<b",
     "y"},
    // Nobody has renewed the data, or the renewal has ended as well.
    {"SADD k old", "+200 | a SADD k x; PEXPIRE k 900 | b!", "x"},
    {"SADD k old", "a PEXPIRE k 150 | b SADD k older | +200 | b SADD k x", "x"},
    {"DEL k", "b INCRBY k 100; PEXPIRE k 50 | a INCR k; PEXPIRE k 900 | +200 | b!", "1"},
    {"DEL k", "b INCRBY k 100; PEXPIRE k 50 | +200 | a INCR k; PEXPIRE k 900 | b<a", "1"},
    {"DEL k", "b INCRBY k 100; PEXPIRE k 50 | +200 | a SET o 1; SET k 5 PX 900 | b<a", "5"},
    {"DEL k",
     "b SADD k old; PEXPIRE k 50 | +200 | a SADD k x; PEXPIRE k 900 | a<b | b! | "
     "a PEXPIRE k 999",
     "x"},
    {"HSET k g 1",
     "a PERSIST k | b HINCRBY k f 100; HPEXPIRE k 50 FIELDS 1 f | "
     "a HINCRBY k f 1; HPEXPIRE k 900 FIELDS 1 f | +60 | b!",
     "f=1 g=1"},
    // A deadline that has passed does not end data that were begun after it.
    {"DEL k", "b INCRBY k 100; PEXPIRE k 50 | +200 | a INCR k | b! | a<b", "1"},
    {"DEL k", "b INCRBY k 100; PEXPIRE k 50 | +200 | a INCR k | b<a", "1"},
    {"HSET k f 1; HPEXPIRE k 20 FIELDS 1 f",
     "a PERSIST k; HPEXPIRE k 40 FIELDS 1 f | +60 | b HSET k f 2", "f=2"},
    {"HSET k f 8; HPEXPIRE k 20 FIELDS 1 f; HSET k g 1",
     "a PERSIST k; HPEXPIRE k 90 FIELDS 1 f | +30 | b! | a<b | +100 | b HINCRBY k f 1 | a!",
     "f=1 g=1"},
    // Both have created the key, and only one knows of the other's data.
    {"DEL k", "a SADD k x | b SADD k y; PEXPIRE k 50 | a<b | a PEXPIRE k 900 | +200 | b!", "x y"},
    // Site a has merged the two in time, and c receives the longer lifetime too late.
    {"DEL k", "a SADD k x; PEXPIRE k 50 | b SADD k y; PEXPIRE k 900 | c<a | a<b | +200 | c! | c<b",
     "x y"},
    {"DEL k",
     "a SADD k x; PEXPIRE k 50 | b SADD k y; PEXPIRE k 900 | c<a | c SADD k z | a<b | +200 | c<b",
     "x y z"},
    {"DEL k", "a SADD k x; PEXPIRE k 50 | b SADD k y; PEXPIRE k 900 | c<a | +200 | c<b", "y"},
};

TEST(Expiry, data_live_exactly_if_a_site_that_had_them_has_renewed_them) {
  TestSites sites(3);
  for (const ExpiryStory& story : kExpiryStories) {
    SCOPED_TRACE(fmt::format("{} | {}", story.shared, story.steps));
    for (TestSite& site : sites) site.start();
    play(sites, fmt::format("a {}; PEXPIRE k 100", story.shared));
    ASSERT_TRUE(sites.settle());
    play(sites, story.steps);
    ASSERT_TRUE(sites.settle() && sites.agree());
    EXPECT_EQ(value_of(sites[0], "k"), story.outcome);
  }
}

// Site b has dropped the key. Each site copies the other once, with and without b's writes in b's
// journal. If those are gone, a value that b has begun anew or removed is set aside.
TEST(Expiry, a_renewed_key_outlives_a_copy_in_either_direction) {
  constexpr ExpiryStory kCopied[] = {
      {"HSET k f 3 g 2", "a HINCRBY k f 1; PEXPIRE k 900 | +200 | b!", "f=4 g=2"},
      {"SET k 5", "a PEXPIRE k 900 | b INCR k | +200 | b INCRBY k 10", "16"},
      {"RPUSH k x y", "a PEXPIRE k 900; LPOP k | +200 | b RPUSH k u v; LPOP k; PEXPIRE k 500",
       "y v"},
      {"XADD k 1-1 f x", "a PERSIST k | +200 | b XADD k 2-1 f z", "1-1=x 2-1=z"},
      {"HSET k f 1", "a PEXPIRE k 900 | +200 | b DEL k", ""},
      {"HSET k f 1; PERSIST k",
       "a PERSIST k; HPEXPIRE k 900 FIELDS 1 f | b HPEXPIRE k 20 FIELDS 1 f | +60 | b!", "f=1"},
      {"DEL k",
       "a HINCRBY k f 1; HPEXPIRE k 900 FIELDS 1 f | b HINCRBY k f 8; HPEXPIRE k 20 FIELDS 1 f | "
       "+60 | b!",
       "f=1"},
      {"HSET k f 1 g 1; HPEXPIRE k 50 FIELDS 2 f g",
       "a PERSIST k; HINCRBY k f 1; HPEXPIRE k 900 FIELDS 1 f | +60 | b!", "f=2"}};
  TestSites sites(2, true);
  for (const ExpiryStory& story : kCopied)
    for (const unsigned way : {0U, 1U, 2U}) {
      SCOPED_TRACE(fmt::format("{} | {}, way {}", story.shared, story.steps, way));
      for (TestSite& site : sites) site.start();
      play(sites, fmt::format("a {}; PEXPIRE k 100", story.shared));
      ASSERT_TRUE(sites.settle());
      TestSite &source = sites[way == 0 ? 0 : 1], &copier = sites[way == 0 ? 1 : 0];
      (void)source.call({"SET", "trimmed", "1"});
      source.maintain(0);
      play(sites, story.steps);
      if (way == 2) source.maintain(0);
      copier.copy(source);
      ASSERT_TRUE(sites.settle() && sites.agree());
      const bool is_set_aside = way == 2 && story.steps.contains("+200 | b ");
      EXPECT_EQ(!copier.dropped.empty(), is_set_aside);
      if (is_set_aside && !story.outcome.empty()) continue;
      EXPECT_EQ(value_of(sites[0], "k"), story.outcome);
    }
}

// Sites a and c renew a key that expires at site b. Site a copies site b, and site c copies site a.
TEST(Expiry, a_key_that_two_copying_sites_have_renewed_has_each_write_once) {
  TestSites sites(3, true);
  for (const ExpiryStory& story :
       {ExpiryStory{"RPUSH k x y", "a RPUSH k u | c RPUSH k v", "x y u v"},
        {"HSET k f 3", "a HINCRBY k f 1 | c HINCRBY k f 10", "f=14"},
        {"SADD k x", "a SADD k u | c SADD k v", "u v x"}}) {
    SCOPED_TRACE(story.steps);
    for (TestSite& site : sites) site.start();
    play(sites, fmt::format("a {}; PEXPIRE k 100", story.shared));
    ASSERT_TRUE(sites.settle());
    (void)sites[1].call({"SET", "trimmed", "1"});
    sites[1].maintain(0);
    play(sites, fmt::format("{} | a PEXPIRE k 900 | c PEXPIRE k 900 | +200 | b!", story.steps));
    sites[0].copy(sites[1]);
    sites[2].copy(sites[0]);
    ASSERT_TRUE(sites.settle() && sites.agree());
    EXPECT_EQ(value_of(sites[0], "k"), story.outcome);
  }
}

// As above, but the list has also expired at site a by the time that site c copies site a.
TEST(Expiry, a_list_that_has_returned_and_expired_again_has_no_element_twice) {
  TestSites sites(3, true);
  play(sites, "a RPUSH k x y; PEXPIRE k 100");
  ASSERT_TRUE(sites.settle());
  (void)sites[1].call({"SET", "trimmed", "1"});
  sites[1].maintain(0);
  play(sites, "a RPUSH k u; PEXPIRE k 900 | c RPUSH k v; PEXPIRE k 9000 | +200 | b!");
  sites[0].copy(sites[1]);
  play(sites, "+1000 | a!");
  sites[2].copy(sites[0]);
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(value_of(sites[0], "k"), "x y v");
}

// Only traces are left of what the clients of b did after their copy had expired.
TEST(Expiry, an_overflow_neither_loses_a_renewal_nor_undoes_a_deletion_in_silence) {
  constexpr Bytes kField = "a PERSIST k; HPEXPIRE k 900 FIELDS 1 f | +60 | b! | ";
  constexpr Bytes kWithField = "HSET k f 1 g 2; HPEXPIRE k 50 FIELDS 1 f";
  const std::string deleted = fmt::format("{}b DEL k", kField),
                    removed = fmt::format("{}b HDEL k f", kField);
  TestSites sites(2, true);
  for (const ExpiryStory& story :
       {ExpiryStory{"SADD k x y", "a PEXPIRE k 900 | +200 | b! | b SREM k z", "x y"},
        {"RPUSH k x", "a PEXPIRE k 900 | +200 | b! | b RPUSH k y; RPOP k", ""},
        {kWithField, deleted, ""},
        {kWithField, removed, "f=1 g=2"}}) {
    SCOPED_TRACE(story.steps);
    for (TestSite& site : sites) site.start();
    play(sites, fmt::format("a {}; PEXPIRE k 100", story.shared));
    ASSERT_TRUE(sites.settle());
    play(sites, story.steps);
    sites[1].maintain(0);
    sites[0].copy(sites[1]);
    ASSERT_TRUE(sites.settle() && sites.agree());
    EXPECT_EQ(value_of(sites[0], "k"), story.outcome);
    EXPECT_EQ(sites[0].conflicts.size(), 1U);
    EXPECT_EQ(sites[0].dropped.empty(), !story.outcome.empty());
  }
}

TEST(Expiry, a_site_that_only_counts_a_hyperloglog_has_nothing_to_replay) {
  TestSites sites(2, true);
  for (const unsigned copier : {0U, 1U}) {
    for (TestSite& site : sites) site.start();
    play(sites, "a PFADD k x");
    ASSERT_TRUE(sites.settle());
    play(sites, "a PEXPIRE k 50 | b PFCOUNT k; SET other 1 | +100 | a!");
    sites[1 - copier].maintain(0);
    sites[copier].copy(sites[1 - copier]);
    ASSERT_TRUE(sites.settle() && sites.agree());
    EXPECT_EQ(value_of(sites[0], "k") + sites[copier].dropped, "");
  }
}

TEST(Expiry, the_deadline_of_a_field_is_void_beside_a_higher_type) {
  TestSites sites(2);
  play(sites, "a HSETEX k PX 900 FIELDS 1 f 1 | b SET k text; HSET t f 2; RENAME t k");
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(sites[1].content().at("k"), "f=2");
}

// The journals of version 0.5.0 have this form for the expiries of a site that was rolled back.
TEST(Expiry, a_parking_with_the_mark_in_another_case_is_a_shared_expiry) {
  TestSites sites(2);
  play(sites, "a SET k v PX 100 | b<a | a<b | b<a | +200 | b!");
  const Section section = sites[1].sections().back();
  ASSERT_TRUE(Writes(section).first().is_parking());
  std::string bytes(section.bytes);
  bytes[bytes.find("PING", bytes.find(kParkedMark))] = 'p';
  const Section shared{.from = section.from, .to = section.to, .had = section.had, .bytes = bytes};
  const Write expiry = Writes(shared).first();
  EXPECT_FALSE(expiry.is_local());
  EXPECT_EQ(expiry.position, section.to);
  EXPECT_EQ(read_edit(expiry, 1).expired_at, read_edit(Writes(section).first(), 1).expired_at);
}

TEST(Expiry, renewed_data_are_listed_if_the_key_in_their_place_is_renamed) {
  TestSites sites(2);
  play(sites, "a RPUSH k x; PEXPIRE k 100 | b<a | a PERSIST k | +200 | b RPUSH k y; RENAME k o");
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(value_of(sites[0], "k") + "/" + value_of(sites[0], "o"), "/y");
  ASSERT_EQ(sites[0].conflicts.size(), 1U);
  EXPECT_EQ(sites[0].conflicts[0].key, "k");
}

// Site a has merged the removal with the addition of b, and then copies b, which lacks the removal.
TEST(Expiry, a_replayed_removal_spares_what_its_author_had_not_seen) {
  TestSites sites(3, true);
  for (const Bytes removal : {"+200 | c! | b SADD k y", "c DEL k | b SADD k y; PERSIST k"}) {
    SCOPED_TRACE(removal);
    for (TestSite& site : sites) site.start();
    play(sites, "a SADD k x; PEXPIRE k 100");
    ASSERT_TRUE(sites.settle());
    play(sites, fmt::format("{} | a<c | a<b | b SET trimmed 1", removal));
    sites[1].maintain(0);
    sites[0].copy(sites[1]);
    EXPECT_EQ(value_of(sites[0], "k") + sites[0].dropped, "y");
  }
}

// Site a never learns of the expiry.
TEST(Expiry, a_renewal_counts_although_its_site_is_lost) {
  constexpr ExpiryStory kRestored[] = {
      {"SET k 5", "a INCR k; PEXPIRE k 900 | b INCRBY k 10 | +200 | b!", "16"},
      {"HSET k f 3 g 2", "a HDEL k g; PERSIST k | +200 | b!", "f=3"},
      {"RPUSH k x y z", "a LPOP k; LSET k 0 w; PEXPIRE k 900 | +200 | b! | c!", "w z"},
      {"XADD k 1-1 f x; XGROUP CREATE k g 0", "a PEXPIRE k 900 | +200 | b!", "1-1=x g@0-0"},
      {"HSET k f 1 g 1; HPEXPIRE k 50 FIELDS 2 f g",
       "a PERSIST k; HPEXPIRE k 900 FIELDS 2 f g | +60 | b!", "f=1 g=1"},
      {"SADD k x", "a PEXPIRE k 900 | +200 | b! | b DEL k", ""},
      {"SADD k x", "a PEXPIRE k 150 | +200 | b!", ""}};
  TestSites sites(3);
  for (const ExpiryStory& story : kRestored) {
    SCOPED_TRACE(fmt::format("{} | {}", story.shared, story.steps));
    for (TestSite& site : sites) site.start();
    play(sites, fmt::format("a {}; PEXPIRE k 100", story.shared));
    ASSERT_TRUE(sites.settle());
    play(sites, fmt::format("{} | b<a | c<b | b<c | b! | c!", story.steps));
    EXPECT_EQ(value_of(sites[1], "k"), story.outcome);
    EXPECT_EQ(sites[1].content(), sites[2].content());
  }
}

TEST(Expiry, a_conditional_write_that_replaces_renewed_data_is_listed) {
  constexpr ExpiryStory kReplacing[] = {{"SET k v", "SET k w NX", "w"},
                                        {"SET k v", "MSETNX k w", "w"},
                                        {"SADD k v", "SETNX k w", "w"},
                                        {"SET k v", "SET o w; RENAMENX o k", "w"},
                                        {"HSET k f v", "HSETNX k f w", "f=w"},
                                        {"ZADD k 1 v", "ZADD k NX 2 v", "v=2"},
                                        {"JSON.SET k $ 1", "JSON.SET k $ 2 NX", "2"}};
  TestSites sites(2);
  for (const ExpiryStory& story : kReplacing)
    for (const Bytes parks : {"b! | ", ""}) {
      SCOPED_TRACE(fmt::format("{} | {}{}", story.shared, parks, story.steps));
      for (TestSite& site : sites) site.start();
      play(sites, fmt::format("a {}; PEXPIRE k 100", story.shared));
      ASSERT_TRUE(sites.settle());
      play(sites, fmt::format("a PEXPIRE k 900 | +200 | {}b {}", parks, story.steps));
      ASSERT_TRUE(sites.settle() && sites.agree());
      EXPECT_EQ(value_of(sites[0], "k"), story.outcome);
      EXPECT_GT(std::ranges::count(sites[0].conflicts, "k", &Conflict::key), 0);
    }
}

TEST(Expiry, a_final_expiry_ends_the_key_in_a_site_whose_clock_is_set_back) {
  TestSites sites(2);
  play(sites, "a SET k v PX 100 | b<a | +200 | a<b | b<a | b!");
  sites[0].clock() -= 150;
  play(sites, "a PERSIST k");
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(value_of(sites[0], "k"), "");
}

TEST(Expiry, a_site_without_clients_has_nothing_to_say) {
  TestSites sites(2);
  play(sites, "a HSET k f 1 g 2; PEXPIRE k 100 | b<a | a PEXPIRE k 900 | +200 | b! | b<a");
  const Progress before = sites[0].site().has();
  const std::size_t commands = sites[0].commands_run;
  play(sites, "a<b");
  EXPECT_EQ(sites[0].commands_run, commands);
  EXPECT_EQ(sites[0].site().has().at(0)->of(sites[0].site().last_own().writer),
            before.at(0)->of(sites[0].site().last_own().writer));
  for (TestSite& site : sites) EXPECT_EQ(value_of(site, "k"), "f=1 g=2");
}

TEST(Expiry, a_clock_that_is_ahead_ends_a_lifetime_only_for_a_client_that_writes) {
  TestSites sites(2);
  play(sites, "a SET idle 1 PX 100; SET hits 9 PX 100 | b<a");
  sites[1].clock() += 500;
  play(sites, "b INCR hits | b! | a<b | b<a");
  for (TestSite& site : sites) site.maintain();
  play(sites, "a PERSIST idle");
  ASSERT_TRUE(sites.settle());
  for (TestSite& site : sites) EXPECT_EQ(value_of(site, "idle") + value_of(site, "hits"), "11");
}

TEST(Expiry, a_removal_outlasts_a_time_in_which_the_key_has_another_type) {
  TestSites sites(3, true);
  for (TestSite& site : sites) site.start();
  play(sites,
       "c ZADD k 1 gone; PEXPIRE k 40 | +10 | a ZADD k 2 kept | a<c | +10 | c PERSIST k | "
       "c ZADD k 3 too; ZREM k gone | +25 | a SADD k other");
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(value_of(sites[2], "k"), "kept=2 too=3");
}

}  // namespace
}  // namespace banyan::active

// The homes of keys, and what a snapshot and the log tell a site.
#include <gtest/gtest.h>

#include "protocols/active/site_for_test.h"
#include "protocols/active/writes_for_test.h"
#include "resp/by_server.h"

namespace banyan::active {
namespace {

void run_commands(TestSite& site, Bytes text) {
  for (const TestWords& words : commands_in(text)) {
    ++site.clock();
    ASSERT_FALSE(site.call(words).starts_with('-')) << text;
  }
}

TEST(Home, keeps_a_key_that_has_expired_only_by_the_clock_of_another_site) {
  for (const Bytes writes : {"SET k a PX 8000", "RPUSH k a b; PEXPIRE k 8000",
                             "HSET k f 1; PEXPIRE k 8500; HPEXPIRE k 8000 FIELDS 1 f",
                             "HSET k f 1 g 2; HPEXPIRE k 8000 FIELDS 1 f"}) {
    TestSites sites(2);
    sites[0].homed_key = "k";
    run_commands(sites[0], writes);
    ASSERT_TRUE(sites.settle());
    const auto before = sites[0].content();
    sites[1].clock() += 8200;
    (void)sites[1].call({"HGET", "k", "f"});
    ASSERT_NE(sites[1].content(), before) << writes;
    sites.exchange();
    for (TestSite& site : sites) EXPECT_EQ(site.content(), before) << writes;
    sites.advance(9000);
    for (TestSite& site : sites) (void)site.call({"HGET", "k", "f"});
    EXPECT_TRUE(sites.settle() && sites.agree()) << writes;
    EXPECT_NE(sites[0].content(), before) << writes;
  }
}

TEST(Home, obeys_an_eviction_because_the_other_site_has_no_room) {
  TestSites sites(2);
  sites[0].homed_key = "k";
  run_commands(sites[0], "SET k a PX 8000");
  ASSERT_TRUE(sites.settle());
  (void)sites[1].call({resp::by_server("DEL"), "k"});
  ASSERT_TRUE(sites.settle());
  EXPECT_TRUE(sites[0].content().empty());
}

TEST(Home, the_later_move_counts_also_after_a_failover) {
  TestSites sites(2);
  TestSite& site = sites[0];
  const HomeMoves later{{{"lock:*", {2, "b"}}}};
  site.site().write_home_moves(later, site);
  const std::size_t transactions = site.transactions;
  site.site().write_home_moves({{{"lock:*", {1, "a"}}}}, site);
  EXPECT_EQ(site.transactions, transactions);
  site.fail_over();
  EXPECT_EQ(site.site().home_moves(), later);
}

TEST(SavedSite, has_the_state_of_its_cut_whatever_happens_to_the_journal) {
  const std::function<void(TestSites&)> events[] = {
      [](TestSites& sites) { run_commands(sites[0], "SET later 1"); },
      [](TestSites& sites) { ASSERT_TRUE(sites.settle()); },
      [](TestSites& sites) { sites[0].maintain(100'000); },
      [](TestSites& sites) { Site::write_forget(Slots::of(0, 9000), sites[0]); },
      [](TestSites& sites) { sites[0].start(); }};
  for (const auto& event : events) {
    TestSites sites(2, true);
    for (int i = 0; i < 200; ++i)
      run_commands(sites[0], "SET " + std::to_string(i) + " " + std::string(1000, 'x'));
    const std::string at_cut = sites[0].site().save();
    Shelf& shelf = sites[0].site().journal().shelf();
    const std::size_t bytes = shelf.heap_bytes();
    std::shared_ptr<SavedSite> saved = sites[0].site().begin_saving();
    EXPECT_EQ(shelf.heap_bytes(), bytes);
    std::string written;
    ASSERT_TRUE(saved->append_piece(written));
    EXPECT_LT(written.size(), at_cut.size() / 4);
    event(sites);
    while (saved->append_piece(written)) {
    }
    EXPECT_TRUE(written == at_cut);
    saved.reset();
    sites[0].start();
    shelf.sweep();
    EXPECT_EQ(shelf.heap_bytes(), 0U);
  }
}

TEST(Flush, does_not_log_the_keys_again_that_survive_it_unchanged) {
  TestSites sites(2);
  run_commands(sites[0], "SET old 1; SADD mixed old");
  ASSERT_TRUE(sites.settle());
  for (int i = 0; i < 10; ++i) sites[0].flush();
  run_commands(sites[1], "SADD mixed new");
  for (int i = 0; i < 100; ++i)
    run_commands(sites[1], (i % 2 == 0 ? "SET " : "RPUSH ") + std::to_string(i) + " new");
  const std::size_t before = sites[1].logged_bytes;
  ASSERT_TRUE(sites[1].take(sites[0]));
  EXPECT_LT(sites[1].logged_bytes - before, 2000U);
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(sites[1].content().size(), 101U);
  EXPECT_EQ(sites[1].content().at("mixed"), "new");
}

TEST(Flush, that_is_repeated_does_not_look_at_the_concurrent_keys_again) {
  TestSites sites(2);
  for (int i = 0; i < 300; ++i) {
    run_commands(sites[0], "RPUSH " + std::to_string(1000 + i) + " a; RPUSH shared a");
    run_commands(sites[1], "SET gone 1; RPUSH shared b");
    sites[1].flush();
  }
  run_commands(sites[1], "SET kept 1");
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(sites[0].content().size(), 302U);
  EXPECT_EQ(sites[0].call({"LLEN", "shared"}), ":300\r\n");
  EXPECT_LT(sites[0].lookups, 100'000U);
}

// The key expires in the first site, while the two others extend its life.
std::string after_two_restorations(Bytes before, Bytes second, Bytes third, Bytes meanwhile = "") {
  TestSites sites(3);
  run_commands(sites[0], before);
  run_commands(sites[0], "PEXPIRE k 1000");
  EXPECT_TRUE(sites.settle());
  run_commands(sites[1], second);
  run_commands(sites[1], "PEXPIREAT k 1800000000009");
  sites.advance(20);
  run_commands(sites[2], third);
  run_commands(sites[2], "PEXPIREAT k 1800000000001");
  sites.advance(2000);
  sites[0].expire();
  EXPECT_TRUE(sites[1].take(sites[0]));
  run_commands(sites[1], meanwhile);
  sites.advance(100);
  EXPECT_TRUE(sites[2].take(sites[0]));
  EXPECT_TRUE(sites.settle() && sites.agree());
  return sites[0].content()["k"];
}

TEST(Deadline, that_met_a_missing_key_does_not_stay_in_a_third_site_alone) {
  TestSites sites(3);
  run_commands(sites[0], "HSET k a 1");
  ASSERT_TRUE(sites.settle());
  run_commands(sites[0], "EXPIRE k 1000");
  run_commands(sites[1], "DEL k");
  for (const std::size_t site : {0U, 1U}) (void)sites[site].take(sites[1 - site]);
  for (const std::size_t site : {0U, 1U}) sites[site].maintain();
  run_commands(sites[1], "HSET k b 2");
  run_commands(sites[2], "HSET k c 3");
  EXPECT_TRUE(sites.settle() && sites.agree());
  EXPECT_TRUE(sites[0].content().at("k").starts_with("b=2 c=3"));
}

TEST(Restoration, keeps_the_additions_of_both_sites_and_the_longer_life) {
  const std::string until = " until:1800000000009";
  EXPECT_EQ(after_two_restorations("SET k 10", "INCRBY k 5", "INCRBY k 7"), "22" + until);
  EXPECT_EQ(after_two_restorations("SET k 10", "INCRBY k 5", "INCRBY k 7", "INCR k"), "23" + until);
  EXPECT_EQ(after_two_restorations("SADD k a", "SADD k b", "SADD k c"), "a b c" + until);
  EXPECT_EQ(after_two_restorations("HSET k f 1", "HINCRBY k f 2; HSET k g 1", "HINCRBY k f 4"),
            "f=7 g=1" + until);
}

TEST(Restoration, does_not_bring_back_what_its_site_has_removed_since) {
  EXPECT_EQ(after_two_restorations("SADD k a", "SADD k b d", "SADD k c", "SREM k b"),
            "a c d until:1800000000009");
}

// Returns how many bytes the first site has logged for the merge.
std::size_t add_in_both_sites(TestSites& sites, int first, int count) {
  const std::size_t before = sites[0].logged_bytes;
  for (int item = first; item < first + count; ++item) {
    const std::string number = std::to_string(item);
    run_commands(sites[0], "BF.ADD f a" + number + "; BF.ADD f both" + number);
    run_commands(sites[1], "BF.MADD f b" + number + " both" + number + " b0");
  }
  EXPECT_TRUE(sites.settle() && sites.agree()) << first;
  return sites[0].logged_bytes - before;
}

TEST(BloomAdditions, cost_the_size_of_their_items) {
  TestSites sites(2);
  run_commands(sites[0], "BF.RESERVE f 0.01 100000");
  ASSERT_TRUE(sites.settle());
  for (int first = 0; first < 50; first += 10)
    EXPECT_LT(add_in_both_sites(sites, first, 10), 20'000U);
  EXPECT_EQ(sites[1].call({"BF.CARD", "f"}), ":150\r\n");
}

TEST(BloomAdditions, agree_when_the_filter_grows_or_hides_an_item) {
  for (const Bytes options : {"0.01 10", "0.4 300", "0.2 40 NONSCALING"}) {
    TestSites sites(2);
    run_commands(sites[0], "BF.RESERVE f " + std::string(options));
    ASSERT_TRUE(sites.settle());
    for (int first = 0; first < (options.ends_with("G") ? 12 : 120); first += 4)
      (void)add_in_both_sites(sites, first, 4);
  }
}

TEST(BloomAdditions, a_promoted_replica_writes_the_repair_that_its_primary_owed) {
  TestSites sites(2);
  run_commands(sites[0], "BF.RESERVE f 0.01 2");
  ASSERT_TRUE(sites.settle());
  run_commands(sites[0], "BF.MADD f a b");
  run_commands(sites[1], "BF.MADD f c d");
  sites.exchange();
  for (TestSite& site : sites) site.fail_over();
  ASSERT_TRUE(sites.settle());
  EXPECT_EQ(sites[0].call({"DUMP", "f"}), sites[1].call({"DUMP", "f"}));
}

TEST(Standing, sites_use_the_newest_protocol_that_both_speak) {
  const auto protocol_with = [](unsigned oldest, unsigned newest, std::size_t left_out = 0) {
    Packer out;
    Standing{.oldest_protocol = oldest, .newest_protocol = newest}.pack(out);
    Unpacker in(Bytes(out.bytes).substr(0, out.bytes.size() - left_out));
    return Standing::unpack(in).protocol();
  };
  EXPECT_EQ(protocol_with(1, kNewestProtocol + 1), kNewestProtocol);
  EXPECT_EQ(protocol_with(1, 2, 2), 1U) << "the first version names none";
  EXPECT_EQ(protocol_with(kNewestProtocol + 1, kNewestProtocol + 2), std::nullopt);
}

}  // namespace
}  // namespace banyan::active

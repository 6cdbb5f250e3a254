// The homes of keys, and what a snapshot and the log tell a site.
#include <gtest/gtest.h>

#include "protocols/active/site_for_test.h"
#include "protocols/active/writes_for_test.h"

namespace banyan::active {
namespace {

void run_commands(TestSite& site, Bytes text) {
  for (const TestWords& words : commands_in(text)) {
    ++site.clock();
    ASSERT_FALSE(site.call(words).starts_with('-')) << text;
  }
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
      [](TestSites& sites) {
        sites[0].write_note(Note::replaced, Site("", {}).pack(Slots::of(0, 9000)));
      },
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

TEST(BitRanges, changes_that_commute_do_not_send_the_string) {
  TestSites sites(2);
  run_commands(sites[0], "SETRANGE k 100000 x");
  ASSERT_TRUE(sites.settle());
  run_commands(sites[0], "BITFIELD k INCRBY u8 0 1 OVERFLOW SAT INCRBY u8 8 200; SETRANGE k 9 a");
  run_commands(sites[1], "BITFIELD k INCRBY u8 0 2 OVERFLOW SAT INCRBY u8 8 99 SET u4 16 1");
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_LT(sites[0].logged_bytes, 10'000U);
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
    const Standing read = Standing::unpack(in);
    EXPECT_TRUE(in.is_good());
    return read.protocol();
  };
  EXPECT_EQ(protocol_with(1, kNewestProtocol + 1), kNewestProtocol);
  EXPECT_EQ(protocol_with(3, 6), 6U) << "0.5.0 offers these";
  EXPECT_EQ(protocol_with(1, kOldestProtocol - 1), std::nullopt);
  EXPECT_EQ(protocol_with(1, 2, 4), std::nullopt);
  EXPECT_EQ(protocol_with(1, kNewestProtocol, 6), std::nullopt) << "the first version names none";
  EXPECT_EQ(protocol_with(kNewestProtocol + 1, kNewestProtocol + 2), std::nullopt);
}

}  // namespace
}  // namespace banyan::active

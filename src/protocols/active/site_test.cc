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
  for (int i = 0; i < 10; ++i) {
    (void)sites[0].run(0, Command{"FLUSHDB"});
    sites[0].log(0, resp::encode_command({"FLUSHDB"}), 0);
  }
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

}  // namespace
}  // namespace banyan::active

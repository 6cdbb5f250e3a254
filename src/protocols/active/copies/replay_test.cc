// Long replays: they are read in short steps, and folded without a change of their result.
#include <gtest/gtest.h>

#include "protocols/active/site_for_test.h"
#include "protocols/active/writes_for_test.h"

namespace banyan::active {
namespace {

void call_all(TestSite& site, Bytes commands, int times = 1) {
  const std::vector<TestWords> all = commands_in(commands);
  for (int i = 0; i < times; ++i)
    for (TestWords words : all) {
      for (std::string& word : words) {
        if (word == "#") word = std::to_string(i);
        if (word == "%") word = std::to_string(i % 10);
      }
      ASSERT_FALSE(site.call(words).starts_with('-')) << words[0];
    }
}

// From now on the other sites can only copy the first one.
void trim_a_write_of_the_first(TestSites& sites) {
  call_all(sites[0], "INCR trimmed");
  sites[0].maintain(0);
}

// Makes a replay long enough to be folded, because the keys are read in the order of their names.
void pad(TestSite& site) { call_all(site, "SET ! 1", 2100); }

// The second site copies the first one in the steps of a primary.
class SlowCopy {
 public:
  static constexpr std::size_t kWork = 100;

  explicit SlowCopy(TestSites& sites)
      : site_(sites[1]),
        bytes_(make_copy(sites[0].site().pack(Slots::all()), Slots::all(), sites[0])) {}

  bool prepare() {
    const std::size_t before = writes_read(), transactions = site_.transactions;
    const bool is_ready = prepare_copy(site_.site(), copy_, kWork, site_);
    EXPECT_LE(writes_read() - before, kWork);
    EXPECT_EQ(site_.transactions, transactions);
    return is_ready;
  }
  void take() { EXPECT_EQ(take_copy(site_.site(), copy_, Slots::all(), 7, site_), Slots::all()); }
  std::size_t writes_read() const {
    return copy_.preparation ? copy_.preparation->ours.count() : 0;
  }

 private:
  TestSite& site_;
  const std::string bytes_;
  Copy copy_ = read_copy(bytes_);
};

TEST(LongReplay, takes_short_steps_and_logs_little) {
  TestSites sites(2, true);
  for (const Bytes commands :
       {"INCR k", "INCRBYFLOAT k 0.5", "SET k #", "APPEND k x", "SETBIT k % 1; SETBIT k 3 0",
        "ZINCRBY k 1 %", "ZADD k # %", "HINCRBY k % 2; PEXPIRE k 99999",
        "HSET k % #; HPEXPIRE k 99999 FIELDS 1 %", "SADD k %; SREM k 3", "RPUSH k #; LPOP k",
        "LPUSH k #; LTRIM k 0 9", "LPUSH k # a; LREM k 1 a; RPOP k", "RPUSH k #",
        "XADD k MAXLEN 5 * f #", "SADD k #", "HSET k # v", "ZADD k % #"}) {
    SCOPED_TRACE(commands);
    for (TestSite& site : sites) site.start();
    trim_a_write_of_the_first(sites);
    pad(sites[1]);
    call_all(sites[1], commands, 1000);
    SlowCopy copy(sites);
    // Clients go on writing.
    while (!copy.prepare()) call_all(sites[1], commands, 5);
    call_all(sites[1], commands, 5);
    auto expected = sites[1].content();
    expected["trimmed"] = "1";
    const std::size_t read = copy.writes_read(), logged = sites[1].logged_bytes;
    for (TestSite& site : sites) site.commands_run = 0;
    copy.take();
    EXPECT_LT(copy.writes_read() - read, 200U);
    EXPECT_LT(sites[1].logged_bytes - logged, sites[1].content()["k"].size() * 10 + 15'000);
    ASSERT_TRUE(sites.settle());
    for (TestSite& site : sites) {
      EXPECT_EQ(site.content(), expected);
      EXPECT_LT(site.commands_run, 100U);
    }
  }
}

TEST(LongReplay, ends_although_clients_write_faster_than_it_reads) {
  TestSites sites(2, true);
  trim_a_write_of_the_first(sites);
  call_all(sites[1], "INCR k", 2000);
  SlowCopy copy(sites);
  int count = 2000;
  for (; !copy.prepare(); count += SlowCopy::kWork) {
    ASSERT_LT(count, 100'000);
    call_all(sites[1], "INCR k", SlowCopy::kWork);
    (void)sites[1].site().index_some(SIZE_MAX);
  }
  copy.take();
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(sites[0].content()["k"], std::to_string(count));
}

TEST(LongReplay, loses_nothing_if_the_journal_is_trimmed_meanwhile) {
  TestSites sites(2, true);
  trim_a_write_of_the_first(sites);
  call_all(sites[1], "INCR j; INCR k", 3000);
  SlowCopy copy(sites);
  while (copy.writes_read() < 4000) ASSERT_FALSE(copy.prepare());
  sites[1].maintain(1000);
  copy.take();
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(sites[0].content()["j"] + " " + sites[0].content()["k"], "3000 3000");
}

// Each piece leaves the journal as it is, and must not find the writes of the earlier pieces.
TEST(LongReplay, counts_each_write_once_in_pieces_and_across_failovers) {
  TestSites sites(2, true);
  call_all(sites[0], "INCRBY % 1000", 10);
  sites[0].maintain(0);
  call_all(sites[1], "INCR %; MSET a # b #", 5000);
  std::size_t pieces = 0;
  const std::size_t journal_bytes = sites[1].site().journal().section_bytes();
  for (Slots left = Slots::all(); !left.empty(); ++pieces) {
    const Slots piece = next_piece(
        sites[1].site(),
        left.only(Slots::of(left.spans()[0].first,
                            std::min<Slot>(left.spans()[0].first + 4000, kClusterSlots - 1))),
        journal_bytes, sites[1]);
    sites[1].copy(sites[0], piece);
    left = left.without(piece);
    call_all(sites[1], "INCR %", 10);
    if (pieces % 2 == 1) sites[1].fail_over();
  }
  ASSERT_TRUE(sites.settle() && sites.agree());
  for (int key = 0; key < 10; ++key)
    EXPECT_EQ(sites[0].content()[std::to_string(key)], std::to_string(1500 + pieces));
  EXPECT_EQ(sites[0].content()["b"], "4999");
}

TEST(LongReplay, a_piece_is_small_only_if_it_has_many_writes_and_many_keys) {
  TestSites sites(2, true);
  const auto slots_in_piece = [&](std::size_t journal_bytes) {
    return next_piece(sites[1].site(), Slots::all(), journal_bytes, sites[1]).spans().at(0).last +
           1;
  };
  call_all(sites[1], "INCR k");
  EXPECT_EQ(slots_in_piece(200 << 20), kClusterSlots);
  call_all(sites[1], "SET # " + std::string(1000, 'x'), 5000);
  EXPECT_EQ(slots_in_piece(1000), kClusterSlots);
  EXPECT_LT(slots_in_piece(200 << 20), kClusterSlots / 20);
}

TEST(LongReplay, the_sections_that_a_copy_has_replaced_are_trimmed_in_steps) {
  TestSites sites(2, true);
  trim_a_write_of_the_first(sites);
  call_all(sites[1], "INCR k", 3000);
  sites[1].copy(sites[0]);
  const Journal& journal = sites[1].site().journal();
  ASSERT_TRUE(sites[1].peers().trim({SIZE_MAX}, sites[1]));
  EXPECT_GT(journal.end() - journal.first(), 1500U);
  sites[1].maintain();
  EXPECT_EQ(journal.end() - journal.first(), 1U) << "only the replay waits for the other site";
}

// The third site has `shared` of the 3000 increments that the second one has folded.
std::string after_a_second_replay(int shared) {
  TestSites sites(3, true);
  trim_a_write_of_the_first(sites);
  pad(sites[1]);
  call_all(sites[1], "INCR k", shared);
  (void)sites[2].take(sites[1]);
  call_all(sites[1], "INCR k", 3000 - shared);
  sites[1].copy(sites[0]);
  sites.advance(10);
  call_all(sites[2], "INCRBY k 10000");
  sites[2].copy(sites[0]);
  sites[1].copy(sites[2]);
  EXPECT_TRUE(sites.settle() && sites.agree());
  return sites[0].content()["k"] + sites[1].dropped;
}

TEST(LongReplay, a_sum_is_replayed_again_as_a_whole_or_not_at_all) {
  EXPECT_EQ(after_a_second_replay(0), "13000");
  EXPECT_EQ(after_a_second_replay(3000), "13000");
  EXPECT_EQ(after_a_second_replay(1000), "11000[3000]") << "the last resort";
}

TEST(LongReplay, a_put_of_a_third_site_keeps_its_place_among_the_increments) {
  for (const Bytes put : {"HSET k f 100", "DEL k; HSET k f 100"}) {
    TestSites sites(3, true);
    trim_a_write_of_the_first(sites);
    pad(sites[1]);
    call_all(sites[1], "HINCRBY k f 1", 10);
    (void)sites[2].take(sites[1]);
    sites.advance(10);
    call_all(sites[2], put);
    sites.advance(10);
    call_all(sites[1], "HINCRBY k f 1", 5);
    (void)sites[1].take(sites[2]);
    sites[1].copy(sites[0]);
    EXPECT_EQ(sites[1].content()["k"], "f=105");
  }
}

TEST(LongReplay, the_later_of_two_puts_wins) {
  TestSites sites(2, true);
  trim_a_write_of_the_first(sites);
  pad(sites[1]);
  for (const auto& [site, command] : {std::pair(1U, "HSET k a 1; HSET k b 1; HSET k c 1"),
                                      {0U, "HSET k c 0 d 0"},
                                      {1U, "HSET k d 1"}}) {
    sites.advance(10);
    call_all(sites[site], command);
  }
  sites[1].copy(sites[0]);
  EXPECT_EQ(sites[1].content()["k"], "a=1 b=1 c=0 d=1");
}

TEST(LongReplay, a_key_loses_its_deadline_only_if_it_was_empty) {
  const std::pair<Bytes, Bytes> stories[] = {
      {"RPUSH k x; PEXPIREAT k 1800000000000/RPUSH k a; RPUSH k b; LPOP k 2; RPUSH k c; LPOP k",
       "c until:1800000000000"},
      {"SADD k x; PEXPIREAT k 1800000000000/SADD k x; SADD k a; SREM k x; SADD k a",
       "a until:1800000000000"},
      {"SADD k x; PEXPIREAT k 1800000000000/SADD k x; SREM k x; SADD k x y; SREM k x", "y"}};
  TestSites sites(2, true);
  for (const auto& [story, outcome] : stories) {
    for (TestSite& site : sites) site.start();
    call_all(sites[0], story.substr(0, story.find('/')));
    ASSERT_TRUE(sites.settle());
    trim_a_write_of_the_first(sites);
    pad(sites[1]);
    call_all(sites[1], story.substr(story.find('/') + 1));
    sites[1].copy(sites[0]);
    ASSERT_TRUE(sites.settle() && sites.agree());
    EXPECT_EQ(sites[0].content()["k"], outcome) << story;
  }
}

// Sums of halves are exact in any order. Most writes that would end the folding are left out.
void write_randomly(TestSites& sites, std::size_t site, Rng& rng, int count) {
  for (unsigned key = 0; key < 2 * kTestFamilies; ++key)
    for (int i = 0; i < count; ++i) {
      TestWords words = draw_write(rng, key / 2, key % 2 == 0 ? "j" : "k");
      for (std::string& word : words)
        if (word.ends_with(".1")) word.back() = '5';
      if (Bytes("DEL RENAME COPY XGROUP XREADGROUP").contains(words[0]) && rng.chance(0.9))
        continue;
      sites.advance(1);
      (void)sites[site].call(words);
    }
}

// Returns the keys of the second site before and after its copy.
auto replay_random_writes(std::uint64_t seed, bool is_folded, int rivals = 0) {
  static TestSites sites(2, true);
  Rng rng(seed);
  for (TestSite& site : sites) {
    site.start();
    site.clock() = 1'700'000'000'000;
  }
  write_randomly(sites, 0, rng, 8);
  EXPECT_TRUE(sites.settle());
  trim_a_write_of_the_first(sites);
  if (is_folded) pad(sites[1]);
  write_randomly(sites, 1, rng, 20);
  write_randomly(sites, 0, rng, rivals);
  write_randomly(sites, 1, rng, 20);
  const auto before = sites[1].content();
  sites[1].copy(sites[0]);
  const auto after = sites[1].content();
  EXPECT_TRUE(sites.settle() && sites.agree()) << "seed " << seed;
  return std::pair(before, after);
}

// The pop of one of several equal elements is more exact if it is folded.
TEST(LongReplay, folding_does_not_change_the_result_of_random_writes) {
  for (std::uint64_t seed = 0; seed < 5; ++seed) {
    auto [own, folded] = replay_random_writes(seed, true);
    auto unfolded = replay_random_writes(seed, false).second;
    for (const auto& [key, value] : own)
      if (key != "!" && folded[key] != value) {
        EXPECT_EQ(folded[key], unfolded[key]) << key << ", seed " << seed;
      }
    for (const auto& [key, value] : folded)
      EXPECT_TRUE(own.contains(key) || unfolded.contains(key)) << key << ", seed " << seed;
  }
}

TEST(LongReplay, the_sites_agree_after_random_writes_on_both_sides) {
  for (std::uint64_t seed = 0; seed < 3; ++seed) (void)replay_random_writes(seed, true, 4);
}

}  // namespace
}  // namespace banyan::active

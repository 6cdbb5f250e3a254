#include "protocols/quorum/history.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "base/seeds_for_test.h"
#include "protocols/quorum/guesses.h"

namespace banyan::quorum {
namespace {

Position at(char id, std::int64_t offset, char group = 'a') {
  return {Lineage{std::string(12, group), 1}.mark(std::string(40, id)), offset};
}

TEST(History, only_writes_count) {
  const History with_pings{{at('1', 900)}, at('1', 500)};
  const History restarted{{at('1', 500), at('2', 700)}, at('1', 500)};
  EXPECT_EQ(compare(with_pings, restarted), Relation::same);
  EXPECT_EQ(compare(with_pings, {{at('1', 499), at('2', 499)}, at('1', 400)}), Relation::contains);
  EXPECT_EQ(compare(with_pings, {{at('1', 500), at('2', 600)}, at('2', 600)}), Relation::contained);
}

TEST(History, a_longer_history_or_a_later_term_contains_nothing_by_that) {
  const History ours{{at('1', 500)}, at('1', 500)};
  EXPECT_EQ(compare(ours, {{at('1', 499), at('2', 9000)}, at('2', 9000)}), Relation::diverged);
  EXPECT_EQ(compare(ours, {{at('2', 9000)}, at('2', 9000)}), Relation::diverged);
  EXPECT_EQ(compare(ours, {{at('2', 9000, 'b')}, at('2', 9000, 'b')}), Relation::unrelated);
  EXPECT_EQ(compare(ours, {{at('2', 9000, 'b')}}), Relation::contains) << "it has only pings";
}

TEST(History, a_write_that_no_log_has_seen_is_not_part_of_the_history_before_it) {
  const History left{{at('1', 100)}, at('1', 90)};
  const History alone{{at('1', 100), at('2', 100)}, at('2', 100)};
  EXPECT_EQ(compare(alone, left), Relation::contains);
}

TEST(History, a_snapshot_without_a_log_is_contained_in_what_its_server_and_its_loaders_made) {
  const History loaded{{at('5', 0), at('6', 0)}, at('1', 70)};
  EXPECT_EQ(compare(loaded, {{at('1', 70), at('2', 300)}, at('1', 70)}), Relation::contained);
  EXPECT_EQ(compare(loaded, {{at('5', 0), at('7', 30)}, at('7', 30)}), Relation::contained);
}

// Copies write, ping, restart and copy each other; each also keeps the list of its writes.
TEST(History, agrees_with_the_writes_themselves) {
  struct Copy {
    History history{{at('0', 0)}};
    std::vector<int> writes{};
  };
  for (const std::uint64_t seed : seeds_for_test(200)) {
    Rng rng(seed);
    std::array<Copy, 3> copies;
    for (int step = 1; step <= 40; ++step) {
      Copy& copy = copies.at(rng.below(3));
      if (rng.chance(0.3)) copy = Copy(copies.at(rng.below(3)));
      Position end = copy.history.line.back();
      end.replid.replace(0, 2, std::to_string(step + 10));
      end.offset += rng.between(1, 9);
      copy.history.line.push_back(end);
      if (rng.chance(0.4)) {
        copy.history.last_write = end;
        copy.writes.push_back(step);
      }
      for (const Copy& other : copies)
        ASSERT_EQ(has_all_of(copy.history, other.history),
                  std::ranges::includes(copy.writes, other.writes))
            << "seed " << seed;
    }
  }
}

TEST(History, is_read_back_from_its_text_and_from_nothing_else) {
  for (const History& each : {History{{at('1', 5), at('2', 9)}, at('1', 4)}, History{{at('1', 0)}}})
    EXPECT_EQ(History::parse(each.text()), each);
  const std::string one = at('1', 5).replid + "@5";
  std::string endless = "/" + one;
  for (int i = 0; i < 200; ++i) endless += ';' + one;
  for (const std::string& text : {std::string(), one, "x/" + one, "/" + one + ";x@5",
                                  "/" + at('1', 5).replid + "@-5", endless})
    EXPECT_EQ(History::parse(text), std::nullopt) << text;
}

TEST(History, a_primary_gives_way_only_to_one_that_contains_it_unless_it_is_blank) {
  const History own{{at('1', 300), at('2', 300)}, at('1', 300)};
  const History more{{at('1', 500)}, at('1', 500)}, other{{at('3', 5, 'b')}, at('3', 5, 'b')};
  EXPECT_TRUE(gives_way(own, Tenure::restarted, more));
  EXPECT_FALSE(gives_way(own, Tenure::settled, more) || gives_way(own, Tenure::ordered, more));
  EXPECT_FALSE(gives_way(own, Tenure::restarted, {{at('1', 500)}, at('1', 300)}));
  EXPECT_FALSE(gives_way(own, Tenure::restarted, {{at('1', 9), at('4', 900)}, at('4', 900)}));
  EXPECT_FALSE(gives_way(own, Tenure::restarted, other));
  EXPECT_TRUE(gives_way(own, Tenure::blank, other));
  EXPECT_FALSE(gives_way(own, Tenure::blank, {{at('2', 400)}, at('2', 400)}))
      << "what we know of the primary is older than what we know of its replica";
}

TEST(Guesses, a_redis_that_has_sent_nothing_since_its_promotion_is_contained_in_its_primary) {
  const Position before{std::string(40, '1'), 500}, none{std::string(40, '0'), 0};
  const History primary = guess_history(none, {before.replid, 600}, true);
  const auto promoted = [&](std::int64_t end) {
    return guess_history(before, {std::string(40, '2'), end}, true);
  };
  EXPECT_EQ(compare(promoted(500), primary), Relation::contained);
  EXPECT_EQ(compare(promoted(501), primary), Relation::diverged);
}

}  // namespace
}  // namespace banyan::quorum

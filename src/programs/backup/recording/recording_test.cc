// The rules of a recording: when it is due, which points it makes, and what it keeps.
#include <gtest/gtest.h>

#include "programs/backup/recording/points.h"
#include "programs/backup/recording/retention.h"
#include "programs/backup/recording/schedule.h"
#include "programs/backup/store/breaks.h"
#include "programs/backup/store/catalog_for_test.h"
#include "programs/backup/store/times.h"
#include "protocols/quorum/lineage.h"

namespace banyan::backup {
namespace {

using changes::SlotRuns;

TEST(Schedule, finds_the_next_time_in_the_local_zone) {
  const auto local = [](Bytes text) { return parse_time(text, 0).value_or(-1); };
  const UnixMs wednesday = local("2026-12-30 03:00");
  for (const auto& [line, next] :
       std::initializer_list<std::pair<Bytes, Bytes>>{{"0 3 * * *", "2026-12-31 03:00"},
                                                      {"*/20 * * * *", "2026-12-30 03:20"},
                                                      {"05 1-23/6,22 * * *", "2026-12-30 07:05"},
                                                      {"0 0 * * SUN", "2027-01-03 00:00"},
                                                      {"0 0 * * 7", "2027-01-03 00:00"},
                                                      {"0 0 15 * fri", "2027-01-01 00:00"},
                                                      {"0 12 29 feb *", "2028-02-29 12:00"},
                                                      {"@hourly", "2026-12-30 04:00"}}) {
    const Result<Schedule> schedule = Schedule::parse(line);
    ASSERT_TRUE(schedule) << line;
    EXPECT_EQ(schedule->next_after(wednesday), local(next)) << line;
  }
  for (const Bytes line : {"", "0 3 * *", "60 * * * *", "5-1 * * * *", "*/0 * * * *", "0 0 30 2 *",
                           "1/5 * * * *", "a * * * *", "1,,2 * * * *"})
    EXPECT_FALSE(Schedule::parse(line)) << line;
}

// A shard of a cluster with four slots, all of which are assigned.
PlacedSighting seen(UnixMs time, const SlotRuns& owned, const SlotRuns& moving = {},
                    std::uint64_t rank = 1, std::size_t primaries = 2) {
  const SlotView view{{changes::set_of(owned, 4), changes::set_of(moving, 4), rank},
                      changes::SlotSet(4, true),
                      primaries};
  const Instant asked(std::chrono::milliseconds{time});
  return {
      .sighting = {
          asked, asked + 1ms, time, time + 1, {"id", time * 10}, std::make_shared<SlotView>(view)}};
}

TEST(Points, a_slot_belongs_to_the_higher_claim_and_must_be_claimed) {
  const Round both{seen(100, {{0, 2}}), seen(101, {{2, 3}}, {}, 2)};
  const Point point = make_point(both, both).value_or(Point());
  ASSERT_EQ(point.shards.size(), 2U);
  EXPECT_EQ(point.shards[0].slots, (SlotRuns{{0, 1}}));
  EXPECT_EQ(point.shards[1].slots, (SlotRuns{{2, 3}}));
  EXPECT_EQ(std::pair(point.earliest, point.latest), std::pair(UnixMs{100}, UnixMs{102}));
  const Round neither{seen(101, {{0, 1}}), seen(100, {{3, 3}})};
  EXPECT_TRUE(make_point(neither, neither).error().text().contains("slot 2"));
}

TEST(Points, only_a_shard_with_slots_makes_a_point_inexact_by_its_silence) {
  const Round stale{seen(100, {{0, 1}}), seen(5000, {{2, 3}})};
  EXPECT_FALSE(make_point(stale, stale)->is_exact());
  const Round empty{seen(100, {}), seen(5000, {{0, 3}})};
  EXPECT_TRUE(make_point(empty, empty)->is_exact());
  const Round given_up{seen(100, {{0, 1}}), seen(5000, {{0, 3}}, {}, 2)};
  EXPECT_FALSE(make_point(given_up, given_up)->is_exact());
}

TEST(Points, keys_that_have_moved_count_once_and_lost_ones_stay_with_their_shard) {
  const Point previous{
      .shards = {{.slots = {{0, 1}}, .keys = 50}, {.slots = {{2, 3}}, .keys = 100}}};
  for (const auto& [heir, left] : {std::pair(150U, 0U), {100U, 50U}, {130U, 20U}, {10U, 50U}}) {
    Point point{.shards = {{.keys = 50}, {.slots = {{0, 3}}, .keys = heir}}};
    count_moved_keys_once(point, previous);
    EXPECT_EQ(point.shards[0].keys, left) << heir;
  }
}

TEST(Points, a_moving_slot_needs_later_offsets_of_all_primaries) {
  const Round round{seen(101, {{0, 0}}, {{1, 1}}), seen(100, {{2, 3}})};
  EXPECT_FALSE(follows({seen(350, {{0, 0}}, {{1, 1}}), round[1]}, round));
  const Round later{seen(350, {{0, 0}}), seen(350, {{1, 3}})};
  ASSERT_TRUE(has_moving_slots(round) && follows(later, round));
  const Point point = make_point(round, later).value_or(Point());
  EXPECT_TRUE((point.shards.at(0) == Point::Shard{101, 1010, 3500, {{0, 1}}, {{1, 1}}}));
  EXPECT_TRUE((point.shards.at(1) == Point::Shard{100, 1000, 3500, {{2, 3}}, {}}));
  EXPECT_EQ(point.latest, 351);
  EXPECT_FALSE(make_point(round, {later[0], seen(350, {{2, 3}}, {{1, 1}})})) << "it moves on";
  EXPECT_FALSE(make_point(round, {seen(350, {{0, 0}}, {{1, 1}}, 1, 3), later[1]})) << "a third";
}

TEST(Retention, keeps_a_verified_backup_from_before_the_period_and_the_log_that_it_needs) {
  Catalog catalog = test_catalog({{1, 1}, {2, 4}, {6, 6}, {8, 8}}, 9);
  const auto expired = [&](std::optional<UnixMs> keeps_from) {
    return choose_removals(catalog, {keeps_from, {1, 9}}).backups;
  };
  EXPECT_TRUE(expired(99'000).empty()) << "none is verified";
  catalog.marks = {{4000, Mark::verified}, {6000, Mark::damaged}, {8000, Mark::verified}};
  EXPECT_TRUE(expired(std::nullopt).empty() && expired(3999).empty());
  EXPECT_EQ(expired(7999), std::vector<UnixMs>{1000});
  EXPECT_EQ(choose_removals(catalog, {7999, {1, 9}}).objects,
            (std::vector{catalog.backups[0].bases[0].object, catalog.segments[0].object.name}));
  EXPECT_EQ(expired(99'000), (std::vector<UnixMs>{1000, 4000, 6000}));
  catalog.unreadable.emplace(5000, Error(Errc::corrupt, "damaged"));
  catalog.base_sizes[base_name(5000, {1, 5}, {})] = 9;
  EXPECT_EQ(choose_removals(catalog, {7999, {1, 9}}).objects,
            (std::vector{catalog.backups[0].bases[0].object, catalog.segments[0].object.name}))
      << "the unreadable backup may need the base that nobody describes";
  EXPECT_EQ(expired(99'000).size(), 4U);
}

// Returns how many of the backups with these dates, in days, expire with a period of ten days.
std::size_t count_expired(const std::vector<UnixMs>& days, UnixMs own_day, UnixMs other_day) {
  constexpr UnixMs kDay = 24h / 1ms;
  Catalog catalog = test_catalog({{1, 1}, {2, 2}, {3, 3}, {4, 4}}, 4);
  for (std::size_t i = 0; i < days.size(); ++i) {
    catalog.backups[i].id = catalog.segments[i].backup = days[i] * kDay;
    catalog.marks[days[i] * kDay] = Mark::verified;
  }
  RetentionRule rule;
  rule.keep(10 * kDay, own_day * kDay, other_day * kDay);
  return choose_removals(catalog, rule).backups.size();
}

TEST(Retention, trusts_the_order_of_backups_more_than_any_one_clock) {
  EXPECT_EQ(count_expired({50, 51, 52, 53}, 62, 62), 2U);
  EXPECT_EQ(count_expired({50, 51, 52, 53}, 400, 54), 0U);
  EXPECT_EQ(count_expired({50, 51, 52, 53}, 54, 400), 0U);
  EXPECT_EQ(count_expired({50, 400, 52, 53}, 62, 62), 2U) << "a future date blocks nothing";
  EXPECT_EQ(count_expired({50, 1, 58, 59}, 61, 61), 0U) << "the second may be of day 57";
  EXPECT_EQ(count_expired({50, 51, 1, 20}, 20, 52), 0U) << "the first two are not in the future";
}

TEST(Retention, keeps_the_bases_of_a_backup_whose_description_is_missing) {
  Catalog catalog = test_catalog({{1, 1}, {2, 2}}, 2);
  for (int lost = 0; lost < 2; ++lost) {
    catalog.backups.pop_back();
    EXPECT_TRUE(choose_removals(catalog, {9000, {1, 9}}).objects.empty());
  }
}

TEST(DataIds, survive_promotions_and_elections) {
  const std::string one(40, '1'), other(40, '2');
  EXPECT_NE(data_id_of(one), data_id_of(other));
  EXPECT_EQ(data_id_of(quorum::Lineage::of(one).promoted().mark(other)), data_id_of(one));
  const auto elected = [](const std::string& random, std::uint64_t epoch, Bytes voters) {
    return data_id_of(quorum::with_voters(quorum::with_epoch(random, epoch), voters));
  };
  EXPECT_EQ(elected(one, 1, "aaaaaaaa"), elected(other, 2, "aaaaaaaa"));
  EXPECT_NE(elected(one, 1, "aaaaaaaa"), elected(one, 1, "aaaaaaab"));
  EXPECT_EQ(data_id_of(std::string(40, '0')), "");
}

TEST(Retention, removes_only_the_bases_that_nobody_will_describe) {
  Catalog catalog = test_catalog({{1, 1}}, 1);
  const auto name = [](BaseNumber number) { return base_name(0, number, {}); };
  for (const BaseNumber& number : {BaseNumber{1, 7}, {2, 1}, {2, 2}, {2, 3}, {3, 1}})
    catalog.base_sizes[name(number)] = 1;
  catalog.base_sizes["bases/notes.txt"] = 1;
  EXPECT_EQ(choose_removals(catalog, {std::nullopt, {2, 2}, {name({2, 1})}}).objects,
            (std::vector{name({1, 7}), name({2, 2})}));
}

}  // namespace
}  // namespace banyan::backup

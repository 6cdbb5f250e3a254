#include "node/storage/newest_copy.h"

#include <gtest/gtest.h>

namespace banyan::node {
namespace {

constexpr UnixMs kCut = 1'000'000;

quorum::Position in_history(char name, std::int64_t offset) {
  return {std::string(40, name), offset};
}

// A history whose last byte is a write.
quorum::History line_of(const std::vector<quorum::Position>& line) { return {line, line.back()}; }

TEST(NewestCopyTest, a_history_that_continues_the_other_wins_whatever_the_ages_say) {
  const quorum::History shorter = line_of({in_history('a', 50)});
  const CopyAges later_aof{.snapshot_cut = kCut, .had_aof = true, .aof_written = kCut + 5000};
  const CopyAges later_snapshot{.snapshot_cut = kCut, .aof_written = kCut - 5000};
  for (const quorum::History& longer :
       {line_of({in_history('a', 51)}), line_of({in_history('a', 50), in_history('b', 60)})}) {
    EXPECT_EQ(newer_copy(later_aof, {longer, shorter}), Newer::snapshot);
    EXPECT_EQ(newer_copy(later_snapshot, {shorter, longer}), Newer::append_only_file);
  }
}

TEST(NewestCopyTest, pings_make_no_snapshot_newer_but_a_repaired_base_does) {
  CopyHistories histories{quorum::History{{in_history('a', 90)}, in_history('a', 40)},
                          line_of({in_history('a', 50)})};
  EXPECT_EQ(newer_copy({}, histories), Newer::neither);
  histories.is_aof_whole = false;
  EXPECT_EQ(newer_copy({}, histories), Newer::snapshot);
}

TEST(NewestCopyTest, writes_that_a_full_synchronisation_dropped_do_not_return) {
  const CopyHistories histories{line_of({in_history('a', 90)}),
                                line_of({in_history('a', 50), in_history('b', 50)})};
  EXPECT_EQ(newer_copy({.snapshot_cut = kCut, .had_aof = true}, histories),
            Newer::append_only_file);
}

TEST(NewestCopyTest, a_snapshot_from_the_middle_of_a_replay_does_not_win) {
  const CopyHistories histories{line_of({in_history('x', 0)}), line_of({in_history('a', 50)})};
  CopyAges ages{
      .snapshot_cut = kCut, .had_aof = false, .base_cut = kCut - 9000, .aof_written = kCut + 5};
  EXPECT_EQ(newer_copy(ages, histories), Newer::unknown);
  ages.aof_written = kCut - 5000;
  EXPECT_EQ(newer_copy(ages, histories), Newer::snapshot);
}

TEST(NewestCopyTest, an_append_only_file_that_was_on_at_the_cut_has_all_and_more) {
  const CopyAges ages{.snapshot_cut = kCut,
                      .is_cut_exact = true,
                      .had_aof = true,
                      .base_cut = kCut - 500,
                      .aof_written = kCut - 10};
  EXPECT_EQ(newer_copy(ages), Newer::append_only_file);
}

TEST(NewestCopyTest, one_that_was_off_at_the_cut_ended_before_it_or_began_behind_it) {
  CopyAges ages{.snapshot_cut = kCut,
                .is_cut_exact = true,
                .had_aof = false,
                .base_cut = kCut - 1,
                .aof_written = kCut + 5000};  // as after a copy of the files
  const CopyHistories diverged{line_of({in_history('a', 10), in_history('b', 60)}),
                               line_of({in_history('a', 50)})};
  EXPECT_EQ(newer_copy(ages, diverged), Newer::snapshot);
  for (const UnixMs later : {0, 1}) {
    ages.base_cut = kCut + later;
    EXPECT_EQ(newer_copy(ages), Newer::append_only_file);
  }
}

TEST(NewestCopyTest, one_that_was_begun_at_the_cut_is_newer_if_it_was_written_to_afterwards) {
  CopyAges ages{.snapshot_cut = kCut,
                .is_cut_exact = true,
                .had_aof = {},
                .base_cut = kCut - 1,
                .aof_written = kCut + 5};
  EXPECT_EQ(newer_copy(ages), Newer::append_only_file);
  ages.aof_written = kCut - 5;
  EXPECT_EQ(newer_copy(ages), Newer::snapshot);
}

TEST(NewestCopyTest, files_of_redis_tell_the_second) {
  CopyAges ages{.snapshot_cut = kCut, .had_aof = {}, .base_cut = {}, .aof_written = kCut - 1};
  EXPECT_EQ(newer_copy(ages), Newer::snapshot);
  ages.aof_written = kCut + 999;
  EXPECT_EQ(newer_copy(ages), Newer::unknown);
  ages.aof_written = kCut + 1000;
  EXPECT_EQ(newer_copy(ages), Newer::append_only_file);
  ages.aof_written = {};
  EXPECT_EQ(newer_copy(ages), Newer::unknown);
  EXPECT_EQ(newer_copy({}), Newer::unknown);
}

TEST(NewestCopyTest, a_snapshot_copied_here_after_the_last_write_is_a_restored_backup) {
  CopyAges ages{.snapshot_cut = kCut, .aof_written = kCut + 5000, .snapshot_written = kCut + 9000};
  EXPECT_TRUE(is_restored_backup(ages));
  ages.snapshot_written = kCut + 10;
  EXPECT_FALSE(is_restored_backup(ages));
}

}  // namespace
}  // namespace banyan::node

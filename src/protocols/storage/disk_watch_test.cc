#include "protocols/storage/disk_watch.h"

#include <gtest/gtest.h>

#include "protocols/storage/aof_plan.h"

namespace banyan::storage {
namespace {

struct DiskWatchTest : testing::Test {  // through the plan, which says what is awaited
  using Disk = DiskWatch::State;

  DiskWatchTest() {
    set(config::FsyncPolicy::always);
    aof::Actions actions;
    plan.on(aof::Opened{}, view, now, actions);
  }
  void set(config::FsyncPolicy fsync) { plan.set_settings({.fsync = fsync}); }
  Disk after(Duration time, Duration step = 100ms) {
    for (const Instant end = now + time; now < end;) {
      aof::Actions actions;
      plan.tick(view, now += step, actions);
      for (const aof::Action& action : actions) lines += std::holds_alternative<LogLine>(action);
    }
    return plan.disk().state();
  }

  AofPlan plan;
  aof::View view{.is_open = true,
                 .is_syncing = true,
                 .written = log::Offset(1000),
                 .synced = log::Offset(10),
                 .log_end = log::Offset(1000)};
  Instant now{1000s};
  int lines = 0;
};

TEST_F(DiskWatchTest, a_sync_that_does_not_end_frees_readers_but_never_writers) {
  EXPECT_EQ(after(1s), Disk::works);
  EXPECT_EQ(after(1s), Disk::stalls);
  EXPECT_FALSE(plan.may_reply(view.log_end, false, view));
  EXPECT_EQ(after(4s), Disk::hangs);
  EXPECT_TRUE(plan.may_reply(view.log_end, false, view));
  EXPECT_FALSE(plan.may_reply(view.log_end, true, view));
  view.synced = view.written;
  EXPECT_EQ(after(100ms), Disk::works);
}

TEST_F(DiskWatchTest, a_slow_disk_works_after_each_sync_for_longer_than_a_ping_takes_to_come) {
  for (int sync = 0; sync < 10; ++sync) {
    EXPECT_EQ(after(1400ms), Disk::works);
    EXPECT_EQ(after(2s), Disk::stalls);
    ++view.syncs_ended;  // it may have had nothing new to sync
  }
  EXPECT_EQ(lines, 1);
}

TEST_F(DiskWatchTest, a_frozen_process_does_not_blame_its_disk) {
  after(100ms);
  EXPECT_EQ(after(1min, 1min), Disk::works);
}

TEST_F(DiskWatchTest, a_disk_that_was_given_nothing_to_do_works) {
  view.is_syncing = false;
  EXPECT_EQ(after(10s), Disk::works);
}

TEST_F(DiskWatchTest, with_everysec_only_a_write_that_hangs_keeps_replies_waiting) {
  set(config::FsyncPolicy::every_second);
  view.log_end += 1;
  EXPECT_EQ(after(10s), Disk::works);
  view.is_writing = true;
  EXPECT_EQ(after(10s), Disk::hangs);
}

}  // namespace
}  // namespace banyan::storage

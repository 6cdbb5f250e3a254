#include "protocols/storage/aof_plan.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace banyan::storage {
namespace {

using namespace aof;
using config::FsyncPolicy;
using State = AofPlan::State;
using Rewrite = AofPlan::Rewrite;
using Increment = StartBase::Increment;

struct AofPlanTest : testing::Test {  // drives one plan by hand
  AofPlan plan;
  View view{.is_open = true};
  Instant now{1000s};
  Actions actions;

  void after(const Event& event) {
    actions.clear();
    plan.on(event, view, now, actions);
  }
  void after(Duration wait) {
    now += wait;
    actions.clear();
    plan.tick(view, now, actions);
  }
  template <class A>
  const A* find() const {
    const auto found = std::ranges::find_if(
        actions, [](const Action& action) { return std::holds_alternative<A>(action); });
    return found == actions.end() ? nullptr : &std::get<A>(*found);
  }
  bool said(Bytes text) const {
    return std::ranges::any_of(actions, [&](const Action& action) {
      const auto* const line = std::get_if<LogLine>(&action);
      return line != nullptr && line->text.find(text) != std::string::npos;
    });
  }

  void open(FsyncPolicy fsync) {
    plan.set_settings({.fsync = fsync});
    after(Opened{.sealed_bytes = 100});
    ASSERT_EQ(plan.state(), State::complete);
  }
  // The log ends here, and so much of it is in the file and on the disk.
  void log_is(std::int64_t end, std::int64_t written, std::int64_t synced) {
    view.log_end = log::Offset(end);
    view.written = log::Offset(written);
    view.synced = log::Offset(synced);
  }
  bool may_reply(std::int64_t end, bool is_writer = true) const {
    return plan.may_reply(log::Offset(end), is_writer, view);
  }
  void sync_fails() {
    view.has_failed = view.is_lost = true;
    after(SyncEnded{});
    after(100ms);
    view.has_failed = view.is_lost = view.is_open = false;  // the driver has closed it
  }
  // From PrepareRewrite on.
  void rewrite_until(Rewrite phase) {
    ASSERT_EQ(plan.rewrite(), Rewrite::creating_increment);
    if (phase == Rewrite::creating_increment) return;
    after(IncrementCreated{true});
    if (phase == Rewrite::writing_base) return;
    after(BaseWritten{true, 500});
    ASSERT_EQ(plan.rewrite(), Rewrite::committing);
  }
};

TEST_F(AofPlanTest, writes_wait_on_a_node_that_is_promoted_with_incomplete_files) {
  open(FsyncPolicy::always);
  after(DataReplaced{});
  after(Promoted{});
  log_is(10, 10, 10);
  after(SyncEnded{});
  EXPECT_EQ(find<RefuseWrites>(), nullptr);
  EXPECT_FALSE(may_reply(10));
  EXPECT_TRUE(may_reply(10, /*is_writer=*/false));
  rewrite_until(Rewrite::committing);
  after(Committed{true});
  EXPECT_TRUE(may_reply(10));
}

TEST_F(AofPlanTest, writes_are_refused_if_the_rewrite_after_a_promotion_fails) {
  open(FsyncPolicy::always);
  after(DataReplaced{});
  after(Promoted{});
  after(IncrementCreated{false});
  after(SyncEnded{});
  EXPECT_NE(find<RefuseWrites>(), nullptr);
}

TEST_F(AofPlanTest, a_file_that_is_switched_on_promises_nothing_until_its_base_is_there) {
  view.is_open = false;
  after(Enabled{});
  EXPECT_EQ(plan.state(), State::incomplete);
  after(0s);
  ASSERT_TRUE(find<PrepareRewrite>());
  EXPECT_TRUE(find<PrepareRewrite>()->with_increment);
  after(IncrementCreated{true});
  ASSERT_TRUE(find<StartBase>());
  EXPECT_EQ(find<StartBase>()->increment, Increment::first);
  after(BaseWritten{true, 500});
  ASSERT_TRUE(find<Commit>());
  EXPECT_FALSE(find<Commit>()->has_successor);
  EXPECT_FALSE(plan.promise().is_on);
  view.is_open = true;
  after(Committed{true});
  EXPECT_TRUE(plan.promise().is_on);
  EXPECT_EQ(plan.state(), State::complete);
  EXPECT_EQ(plan.sealed_bytes(), 500U);
}

TEST_F(AofPlanTest, the_files_of_a_rewrite_stand_beside_the_old_ones_until_they_are_committed) {
  open(FsyncPolicy::every_second);
  EXPECT_TRUE(plan.request_rewrite(view, now, actions));
  after(IncrementCreated{true});
  EXPECT_EQ(find<StartBase>()->increment, Increment::successor);
  after(BaseWritten{true, 500});
  EXPECT_TRUE(find<Commit>()->has_successor);
  EXPECT_TRUE(plan.promise().is_on);
  after(Committed{true});
  EXPECT_TRUE(said("The rewrite of the append-only file is complete."));
  EXPECT_EQ(plan.stats().rewrites, 1U);
}

TEST_F(AofPlanTest, a_rewrite_waits_for_another_snapshot) {
  open(FsyncPolicy::every_second);
  view.is_snapshot_running = true;
  EXPECT_FALSE(plan.request_rewrite(view, now, actions));
  after(100s);
  EXPECT_EQ(plan.rewrite(), Rewrite::none);
  view.is_snapshot_running = false;
  after(0s);
  view.is_snapshot_running = true;  // it began while the increment was created
  after(IncrementCreated{true});
  EXPECT_FALSE(find<StartBase>());
  view.is_snapshot_running = false;
  after(0s);
  EXPECT_TRUE(find<StartBase>());
}

TEST_F(AofPlanTest, a_rewrite_without_an_append_only_file_makes_only_a_base) {
  EXPECT_TRUE(plan.request_rewrite(view, now, actions));
  EXPECT_FALSE(find<PrepareRewrite>()->with_increment);
  EXPECT_EQ(find<StartBase>()->increment, Increment::none);
  after(BaseWritten{true, 500});
  after(Committed{true});
  EXPECT_EQ(plan.state(), State::off);
}

TEST_F(AofPlanTest, files_that_have_grown_are_rewritten) {
  plan.set_settings({.rewrite_percentage = 100, .rewrite_min_bytes = 300});
  after(Opened{.sealed_bytes = 200, .base_bytes = 200});
  view.bytes = 199;
  after(1s);
  EXPECT_FALSE(find<PrepareRewrite>());
  view.bytes = 500;
  after(1s);
  EXPECT_TRUE(find<PrepareRewrite>());
  EXPECT_TRUE(said("so an automatic rewrite starts"));
}

TEST_F(AofPlanTest, with_fsync_always_replies_wait_for_the_disk) {
  open(FsyncPolicy::always);
  log_is(20, 20, 10);
  EXPECT_TRUE(may_reply(10));
  EXPECT_FALSE(may_reply(11));
  EXPECT_FALSE(may_reply(11, false)) << "it may show what is lost by a power cut";
  after(RepliesWait{});
  EXPECT_TRUE(find<Sync>()->is_awaited);
  plan.set_settings({.fsync = FsyncPolicy::every_second});
  EXPECT_TRUE(may_reply(20));
  after(RepliesWait{});
  EXPECT_FALSE(find<Sync>());
}

TEST_F(AofPlanTest, everysec_syncs_once_a_second_if_there_is_anything_new) {
  open(FsyncPolicy::every_second);
  log_is(20, 20, 10);
  after(1s);
  EXPECT_TRUE(find<Sync>());
  after(900ms);
  EXPECT_FALSE(find<Sync>());
  view.is_syncing = true;
  after(100ms);
  EXPECT_TRUE(find<Sync>());
  EXPECT_EQ(plan.stats().delayed_syncs, 1U);
  log_is(20, 20, 20);
  after(5s);
  EXPECT_FALSE(find<Sync>());
}

TEST_F(AofPlanTest, no_appendfsync_on_rewrite_spares_the_disk_during_snapshots) {
  plan.set_settings({.no_sync_on_rewrite = true});
  after(Opened{});
  log_is(20, 20, 10);
  view.is_snapshot_running = true;
  after(5s);
  EXPECT_FALSE(find<Sync>());
  after(DiskAwaited{});
  EXPECT_TRUE(find<Sync>()) << "WAITAOF";
}

TEST_F(AofPlanTest, without_fsync_the_disk_is_left_to_the_kernel) {
  open(FsyncPolicy::never);
  log_is(20, 20, 10);
  after(5s);
  EXPECT_FALSE(find<Sync>());
  after(DiskAwaited{});
  EXPECT_FALSE(find<Sync>());
}

TEST_F(AofPlanTest, waiting_for_a_disk_that_fails_leaves_the_next_attempt_to_the_tick) {
  open(FsyncPolicy::always);
  log_is(20, 10, 10);
  view.has_failed = true;
  after(DiskAwaited{});
  EXPECT_FALSE(find<Sync>());
  after(100ms);
  EXPECT_TRUE(find<Write>());
  view.has_failed = false;
  after(DiskAwaited{});
  EXPECT_TRUE(find<Sync>());
}

TEST_F(AofPlanTest, writes_are_refused_while_they_fail) {
  open(FsyncPolicy::every_second);
  log_is(20, 10, 10);
  view.has_failed = true;
  after(SyncEnded{});
  EXPECT_TRUE(find<RefuseWrites>());
  EXPECT_FALSE(may_reply(20));
  EXPECT_TRUE(may_reply(20, false)) << "clients that only read go on";
  after(100ms);
  EXPECT_TRUE(find<Write>());
  EXPECT_EQ(plan.state(), State::complete) << "the file is as it was";
  view.has_failed = false;
  log_is(20, 20, 10);
  after(SyncEnded{});
  EXPECT_TRUE(find<AcceptWrites>());
}

TEST_F(AofPlanTest, after_a_failed_sync_new_files_take_the_place_of_the_old) {
  open(FsyncPolicy::always);
  log_is(20, 20, 10);
  sync_fails();
  EXPECT_TRUE(find<CloseFile>());
  EXPECT_TRUE(find<PrepareRewrite>()) << "at once: writes wait for it";
  EXPECT_TRUE(plan.promise().is_recovering);
  EXPECT_EQ(plan.promise().safe_before, log::Offset(10));
  EXPECT_FALSE(may_reply(20));
  rewrite_until(Rewrite::committing);
  EXPECT_FALSE(may_reply(20));
  view.is_open = true;
  log_is(20, 20, 20);
  after(Committed{true});
  EXPECT_TRUE(find<AcceptWrites>());
  EXPECT_TRUE(may_reply(20));
}

TEST_F(AofPlanTest, recovery_is_tried_each_second_however_often_it_fails) {
  open(FsyncPolicy::always);
  sync_fails();
  for (int i = 0; i < 10; ++i) {
    rewrite_until(Rewrite::writing_base);
    after(BaseWritten{false, 0});
    EXPECT_TRUE(find<DropRewrite>());
    after(999ms);
    EXPECT_FALSE(find<PrepareRewrite>());
    after(1ms);
    EXPECT_TRUE(find<PrepareRewrite>());
  }
}

TEST_F(AofPlanTest, automatic_rewrites_that_fail_become_less_frequent) {
  plan.set_settings({.rewrite_percentage = 100, .rewrite_min_bytes = 0});
  after(Opened{.sealed_bytes = 10});
  view.bytes = 1000;
  for (const Duration pause : {1s, 1s, 60s, 120s, 240s}) {
    after(0s);
    rewrite_until(Rewrite::creating_increment);
    after(IncrementCreated{false});
    EXPECT_TRUE(said("The rewrite of the append-only file failed."));
    EXPECT_EQ(plan.state(), State::complete) << "the old files go on";
    after(pause - 1ms);
    EXPECT_FALSE(find<PrepareRewrite>());
    now += 1ms;
  }
  EXPECT_TRUE(plan.request_rewrite(view, now, actions)) << "a client need not wait";
}

TEST_F(AofPlanTest, the_rewrite_that_makes_the_first_file_is_repeated_soon) {
  after(Enabled{});
  for (const Duration pause : {1s, 1s, 5s, 5s, 5s}) {
    after(0s);
    rewrite_until(Rewrite::creating_increment);
    after(IncrementCreated{false});
    after(pause - 1ms);
    EXPECT_FALSE(find<PrepareRewrite>());
    now += 1ms;
  }
}

TEST_F(AofPlanTest, other_data_end_a_rewrite_and_begin_new_files) {
  for (const Rewrite phase :
       {Rewrite::creating_increment, Rewrite::writing_base, Rewrite::committing}) {
    plan = AofPlan();
    open(FsyncPolicy::always);
    plan.request_rewrite(view, now, actions);
    rewrite_until(phase);
    after(DataReplaced{});
    EXPECT_TRUE(find<CloseFile>());
    EXPECT_TRUE(find<DropRewrite>());
    EXPECT_FALSE(plan.promise().is_on);
    after(0s);
    EXPECT_TRUE(find<PrepareRewrite>());
  }
}

TEST_F(AofPlanTest, what_a_cancelled_rewrite_still_reports_is_ignored) {
  open(FsyncPolicy::always);
  plan.request_rewrite(view, now, actions);
  rewrite_until(Rewrite::writing_base);
  after(Disabled{});
  EXPECT_TRUE(find<DropRewrite>());
  after(BaseWritten{true, 500});
  after(Committed{true});
  EXPECT_TRUE(actions.empty());
  EXPECT_EQ(plan.state(), State::off);
  EXPECT_TRUE(may_reply(1000));
}

// Its log grows with its primary's, which it cannot refuse.
TEST_F(AofPlanTest, a_replica_whose_disk_is_full_begins_anew_before_its_memory_is_full) {
  open(FsyncPolicy::every_second);
  view.has_failed = true;
  log_is(64 << 20, 0, 0);
  after(100ms);
  EXPECT_EQ(plan.state(), State::complete);
  log_is((64 << 20) + 1, 0, 0);
  after(100ms);
  EXPECT_TRUE(find<CloseFile>());
  EXPECT_EQ(plan.state(), State::incomplete);
}

}  // namespace
}  // namespace banyan::storage

#include "protocols/cluster/migration_source.h"

#include <gtest/gtest.h>

#include "protocols/cluster/parts_for_test.h"

namespace banyan::cluster::slot_migration {
namespace {

using resp::Value;

struct MigrationSourceTest : testing::Test {
  MigrationSourceTest() {
    migration.name = std::string(40, 'm');
    migration.slots.add({10, 19});
    tick();
    EXPECT_TRUE(find<Connect>());
  }

  void tell(const Event& event) {
    out.clear();
    core.on(event, view, now, out);
  }
  void tick(Duration later = 0ms) {
    out.clear();
    now += later;
    core.tick(progress, view, now, out);
  }
  void reply(std::int64_t number) { tell(Replied{Value::of_integer(number)}); }
  void reply_ok() { tell(Replied{Value::of_text(Value::Kind::simple, "OK")}); }
  void reply_error(Bytes text) { tell(Replied{Value::of_text(Value::Kind::error, text)}); }

  template <class T>
  const T* find() const {
    for (const Action& action : out)
      if (const T* found = std::get_if<T>(&action)) return found;
    return nullptr;
  }
  std::string asked() const {
    std::string text;
    if (const Ask* ask = find<Ask>())
      for (const std::string& word : ask->words) text += (text.empty() ? "" : " ") + word;
    return text;
  }

  void copy() {
    tell(Connected{});
    tell(Replied{Value::of_text(Value::Kind::simple, kAcceptedWithChecksum)});
    EXPECT_TRUE(find<Copy>());
  }
  // Both sides have the same digest.
  void compare() {
    copy();
    tell(Copied{});
    tick();
    EXPECT_TRUE(find<TakeDigest>());
    progress.is_at_mark = true;
    tick();
    EXPECT_EQ(asked(), "CLUSTER SYNCSLOTS CHECKSUM");
    progress.is_at_mark = false;
    tell(Digested{"d"});
    tell(Replied{Value::of_text(Value::Kind::bulk, "d")});
  }
  void secure() {
    compare();
    reply(700);
    reply(700);
  }
  void grant() {
    secure();
    EXPECT_TRUE(find<PauseWriters>());
    progress.is_at_mark = true;
    tick();
    reply(900);
    EXPECT_EQ(asked(), "CLUSTER SYNCSLOTS READY");
    reply_ok();
    EXPECT_TRUE(find<Grant>());
    view.has_grant = true;
    tell(Granted{});
    EXPECT_EQ(asked(), "CLUSTER SYNCSLOTS SERVE");
  }

  SlotMigration migration;
  MigrationSource core{migration};
  View view{.is_primary = true, .owned = 10, .to = Address{.host = "t", .port = 1}};
  Progress progress;
  Instant now{1000s};
  Actions out;
};

using State = SlotMigration::State;

TEST_F(MigrationSourceTest, ends_when_the_target_serves_the_slots) {
  grant();
  tick();
  EXPECT_FALSE(find<Stop>());
  view = {.is_primary = true, .to = view.to};
  tick(100ms);
  EXPECT_FALSE(find<Stop>()) << "the target would send clients back";
  reply_ok();
  tick();
  EXPECT_TRUE(find<Stop>());
  EXPECT_EQ(migration.state, State::success);
  tick(10s);
  EXPECT_TRUE(out.empty());
}

TEST_F(MigrationSourceTest, succeeds_if_the_source_copies_the_target_before_the_last_reply) {
  grant();
  view = {.is_primary = false, .to = view.to};
  tell(CopyFailed{"the data were replaced"});
  reply_ok();
  tick();
  EXPECT_EQ(migration.state, State::success);
}

TEST_F(MigrationSourceTest, writes_follow_the_copy_and_stop_at_the_pause) {
  copy();
  EXPECT_FALSE(find<SendWrites>()) << "an older value of the copy would replace a newer one";
  tell(Copied{});
  EXPECT_TRUE(find<SendWrites>());
}

TEST_F(MigrationSourceTest, asks_for_digest_and_slots_only_when_all_writes_are_sent) {
  copy();
  tell(Copied{});
  tick();
  tick();
  EXPECT_EQ(asked(), "");
  progress.is_at_mark = true;
  tick();
  EXPECT_EQ(asked(), "CLUSTER SYNCSLOTS CHECKSUM");
  progress.is_at_mark = false;
  tell(Digested{"d"});
  tell(Replied{Value::of_text(Value::Kind::bulk, "d")});
  reply(700);
  reply(700);
  EXPECT_TRUE(find<PauseWriters>());
  tick();
  EXPECT_EQ(asked(), "");
}

TEST_F(MigrationSourceTest, pauses_writers_only_when_the_keys_are_secured) {
  compare();
  EXPECT_EQ(asked(), "BANYAN.CUSTODY COPIED 1000");
  reply_error("TRYAGAIN No replica is in sync.");
  EXPECT_EQ(migration.message, "No replica is in sync.");
  EXPECT_EQ(asked(), "BANYAN.CUSTODY COPIED 1000");
  reply(700);
  EXPECT_EQ(asked(), "BANYAN.CUSTODY SECURED 100 700");
  reply_error("TRYAGAIN A replica lacks the data.");
  EXPECT_EQ(asked(), "BANYAN.CUSTODY SECURED 100 700") << "later writes must not move the goal";
  reply(700);
  EXPECT_TRUE(find<PauseWriters>());
  progress.is_at_mark = true;
  tick();
  EXPECT_EQ(asked(), "BANYAN.CUSTODY COPIED 1000") << "it must have the last writes, too";
  reply_error("TRYAGAIN No replica is in sync.");
  EXPECT_TRUE(find<Stop>());
  EXPECT_FALSE(core.is_over());
}

TEST_F(MigrationSourceTest, tries_again_if_the_target_has_no_replica_for_a_moment) {
  copy();
  tell(Refused{"NOREPLICAS Not enough good replicas to write."});
  EXPECT_TRUE(find<Stop>());
  EXPECT_FALSE(core.is_over());
}

TEST_F(MigrationSourceTest, sends_nothing_to_a_target_that_is_too_old) {
  tell(Connected{});
  reply_ok();
  EXPECT_FALSE(find<Copy>());
  EXPECT_EQ(migration.state, State::failed);
  EXPECT_TRUE(
      migration.message.starts_with("the target t:1 runs a version of Banyan before 0.5.0"));
}

TEST_F(MigrationSourceTest, different_data_are_sent_anew) {
  copy();
  tell(Copied{});
  tick();
  progress.is_at_mark = true;
  tick();
  tell(Digested{"d"});
  tell(Replied{Value::of_text(Value::Kind::bulk, "e")});
  EXPECT_TRUE(find<Stop>());
  EXPECT_EQ(migration.message,
            "the data differ: the digest is d on the source and e on the target");
  tick();
  EXPECT_TRUE(out.empty());
  tick(MigrationSource::kRetryPause);
  EXPECT_TRUE(find<Connect>());
}

TEST_F(MigrationSourceTest, gives_up_after_some_attempts) {
  for (int i = 1; i < MigrationSource::kTriesMax; ++i) {
    tell(Disconnected{"Connection refused"});
    EXPECT_EQ(migration.state, State::waiting);
    tick();
    tick(MigrationSource::kRetryPause);
    EXPECT_TRUE(find<Connect>());
  }
  tell(Disconnected{"Connection refused"});
  EXPECT_EQ(migration.state, State::failed);
  EXPECT_EQ(migration.message, "Connection refused");
}

TEST_F(MigrationSourceTest, asks_again_while_the_target_is_not_ready) {
  tell(Connected{});
  reply_error("TRYAGAIN The slots are still being emptied");
  tick();
  EXPECT_TRUE(out.empty());
  tick(MigrationSource::kTick);
  EXPECT_TRUE(asked().starts_with("CLUSTER SYNCSLOTS IMPORT mmm"));
  EXPECT_TRUE(asked().ends_with(" 10 19"));
  reply_error("ERR Slot 10 has keys on the target");
  EXPECT_EQ(migration.state, State::failed);
}

TEST_F(MigrationSourceTest, writers_never_wait_longer_than_allowed) {
  secure();
  tick(MigrationSource::kPauseMax - 1ms);
  EXPECT_FALSE(find<Stop>());
  tick(1ms);
  EXPECT_TRUE(find<Stop>());
  EXPECT_FALSE(core.is_over()) << "nothing has changed: it is tried again";
}

TEST_F(MigrationSourceTest, a_grant_that_is_not_taken_in_time_is_no_reason_to_try_again) {
  grant();
  tick(MigrationSource::kPauseMax);
  EXPECT_TRUE(find<Stop>());
  EXPECT_EQ(migration.state, State::failed);
}

TEST_F(MigrationSourceTest, slots_that_come_back_are_sent_anew) {
  grant();
  view.has_grant = false;
  tick();
  EXPECT_TRUE(find<Stop>());
  EXPECT_EQ(migration.message, "the slots were returned to the source");
  EXPECT_FALSE(core.is_over());
}

TEST_F(MigrationSourceTest, a_silent_target_is_given_up_but_not_while_it_has_nothing_to_say) {
  copy();
  tick(MigrationSource::kPatience);
  EXPECT_FALSE(find<Stop>()) << "a large value takes us long";
  progress.is_blocked = true;
  tick(MigrationSource::kPatience - 1ms);
  EXPECT_FALSE(find<Stop>());
  tick(1ms);
  EXPECT_TRUE(find<Stop>());
  EXPECT_EQ(migration.message, "the target does not respond");
}

TEST_F(MigrationSourceTest, ends_for_good_when_another_attempt_would_not_help) {
  copy();
  view.is_primary = false;
  tick();
  EXPECT_EQ(migration.state, State::failed);
  EXPECT_EQ(migration.message, "this node is no longer a primary");
}

TEST_F(MigrationSourceTest, can_be_cancelled_between_two_attempts) {
  tell(Disconnected{"Connection refused"});
  out.clear();
  core.cancel(out);
  EXPECT_EQ(migration.state, State::cancelled);
  tick(10s);
  EXPECT_TRUE(out.empty());
}

struct MigrationView : PartsForTest {
  MigrationView() : PartsForTest('a') {}
};

TEST_F(MigrationView, shows_the_target) {
  SlotMigration migration{.name = "m", .slots = set({95, 104}), .target = id('b')};
  const View view = look(state, migration);
  EXPECT_TRUE(view.is_primary && !view.has_grant && !view.is_lost);
  EXPECT_EQ(view.owned, 5U);
  EXPECT_EQ(view.to->host, "b");
  node('b').set(kFailed, true);
  EXPECT_TRUE(look(state, migration).is_lost);
}

}  // namespace
}  // namespace banyan::cluster::slot_migration

#include "protocols/migration/key_migration.h"

#include <gtest/gtest.h>

namespace banyan::migration {
namespace {

struct KeyMigrationTest : testing::Test {
  void begin(Request request, std::vector<KeyCopy> copies) {
    core.emplace(std::move(request), std::move(copies));
    on(Connected{});
  }
  void on(const Event& event) {
    out.clear();
    core->on(event, 1000, out);
  }
  bool present(const KeyCopy& copy) {
    out.clear();
    return core->on_present(&copy, 1000, out);
  }
  // The only action, of that kind.
  template <class T>
  T only() {
    EXPECT_EQ(out.size(), 1U);
    const T* found = out.empty() ? nullptr : std::get_if<T>(&out[0]);
    EXPECT_NE(found, nullptr);
    return found ? *found : T{};
  }

  std::optional<KeyMigration> core;
  Actions out;
  const KeyCopy a{.key = "a", .payload = "1"}, b{.key = "b", .payload = "2", .expiry = 1500};
};

TEST_F(KeyMigrationTest, deletes_keys_that_the_target_has_unchanged) {
  begin({}, {a, b});
  EXPECT_EQ(only<Send>().replies, 2U);
  EXPECT_EQ(only<Send>().commands,
            "*4\r\n$7\r\nRESTORE\r\n$1\r\na\r\n$1\r\n0\r\n$1\r\n1\r\n"
            "*4\r\n$7\r\nRESTORE\r\n$1\r\nb\r\n$3\r\n500\r\n$1\r\n2\r\n");
  on(Replied{});
  EXPECT_EQ(only<Compare>().key, "a");
  EXPECT_TRUE(present(a));
  on(Replied{});
  EXPECT_EQ(only<Compare>().key, "b");
  EXPECT_TRUE(present(b));
  EXPECT_EQ(only<Over>().error, "");
  EXPECT_TRUE(core->is_over());
}

struct KeyMigrationOfLargeKey : KeyMigrationTest {
  Build offer(const std::string& error) {
    begin({}, {a, large});
    EXPECT_FALSE(only<Send>().commands.contains("RESTORE"));
    on(Replied{error});
    return only<Build>();
  }
  const KeyCopy large{.key = "large", .payload = "0", .is_large = true};
  const KeyCopy unchanged{.key = "large", .payload = "0", .is_large = true, .is_built = true};
};

TEST_F(KeyMigrationOfLargeKey, builds_it_again_if_it_has_changed) {
  EXPECT_FALSE(offer("").is_whole);
  on(Built{large});
  EXPECT_FALSE(only<Send>().commands.contains("large"));
  on(Replied{});
  EXPECT_TRUE(present(a));
  on(Replied{});
  EXPECT_FALSE(present(large));
  EXPECT_TRUE(only<Build>().replaces);
  on(Built{large});
  on(Replied{});
  EXPECT_TRUE(present(unchanged));
  EXPECT_EQ(only<Over>().error, "");
}

TEST_F(KeyMigrationOfLargeKey, restores_it_on_another_server) {
  EXPECT_TRUE(offer("ERR unknown command").is_whole);
  on(Built{{.key = "large", .payload = "all of it"}});
  EXPECT_TRUE(only<Send>().commands.contains("all of it"));
}

TEST_F(KeyMigrationOfLargeKey, keeps_it_if_the_target_has_such_a_key) {
  offer("");
  on(Built{large, "BUSYKEY"});
  EXPECT_EQ(only<Send>().replies, 1U);
  on(Replied{});
  EXPECT_TRUE(present(a));
  EXPECT_TRUE(only<Over>().error.contains("BUSYKEY"));
}

struct KeyMigrationWithCustody : KeyMigrationTest {
  void offer(const std::string& error) {
    begin({.needs_custody = true}, {a, b});
    EXPECT_FALSE(only<Send>().commands.contains("RESTORE"));
    on(Replied{});
    on(Replied{error});
  }
  bool asks_to_secure() { return only<Send>().commands.contains("SECURED"); }
};

TEST_F(KeyMigrationWithCustody, deletes_keys_only_when_they_are_secured) {
  offer("");
  EXPECT_TRUE(asks_to_secure());
  for (int reply = 0; reply < 3; ++reply) on(Replied{});
  EXPECT_TRUE(out.empty());
  on(Replied{});
  EXPECT_EQ(only<Compare>().key, "a");
  EXPECT_TRUE(present(a));
  EXPECT_EQ(only<Compare>().key, "b");
  EXPECT_TRUE(present(b));
  EXPECT_EQ(only<Over>().error, "");
}

TEST_F(KeyMigrationWithCustody, withdraws_keys_that_are_not_secured_in_time) {
  offer("");
  on(Replied{});
  on(Replied{"BUSYKEY The target has its own."});
  on(Replied{});
  on(Replied{"TRYAGAIN Late."});
  EXPECT_TRUE(only<Send>().commands.ends_with("WITHDRAW\r\n$4\r\nKEYS\r\n$1\r\na\r\n"));
  on(Replied{});
  EXPECT_TRUE(only<Over>().error.contains("BUSYKEY"));
}

TEST_F(KeyMigrationWithCustody, fails_and_withdraws_nothing_after_a_failover_of_the_source) {
  offer("");
  for (int reply = 0; reply < 4; ++reply) on(Replied{});
  for (int key = 0; key < 2; ++key) {
    out.clear();
    EXPECT_FALSE(core->on_present(nullptr, 1000, out));
  }
  EXPECT_TRUE(only<Over>().error.starts_with("READONLY"));
}

TEST_F(KeyMigrationWithCustody, withdraws_nothing_that_the_target_does_not_watch) {
  offer("");
  on(Replied{});
  on(Replied{});
  on(Replied{"CROSSSLOT"});
  on(Replied{"TRYAGAIN Late."});
  EXPECT_EQ(only<Over>().error, "ERR Target instance replied with error: TRYAGAIN Late.");
}

TEST_F(KeyMigrationWithCustody, sends_no_keys_to_a_shard_without_its_replica) {
  offer("TRYAGAIN None.");
  EXPECT_EQ(only<Over>().error, "ERR Target instance replied with error: TRYAGAIN None.");
}

TEST_F(KeyMigrationWithCustody, does_without_it_only_if_the_target_offers_none) {
  for (const auto& [error, is_offered] : {std::pair("ERR unknown command", false),
                                          {"NOPERM No.", false},
                                          {"BUSY A script runs.", true}}) {
    offer(error);
    EXPECT_EQ(asks_to_secure(), is_offered) << error;
    EXPECT_EQ(core->lacks_permission(), Bytes(error).starts_with("NOPERM"));
  }
}

TEST_F(KeyMigrationWithCustody, moves_a_key_that_changes_during_every_wait) {
  offer("");
  for (int reply = 0; reply < 4; ++reply) on(Replied{});
  EXPECT_FALSE(present({.key = "a", .payload = "2"}));
  EXPECT_TRUE(present(b));
  EXPECT_TRUE(asks_to_secure());
  for (int reply = 0; reply < 3; ++reply) on(Replied{});
  EXPECT_FALSE(present({.key = "a", .payload = "3"}));
  EXPECT_FALSE(asks_to_secure());
  on(Replied{});
  EXPECT_TRUE(present({.key = "a", .payload = "3"}));
  EXPECT_EQ(only<Over>().error, "");
}

TEST_F(KeyMigrationTest, sends_changed_keys_again_until_they_are_the_same) {
  begin({}, {a, b});
  on(Replied{});
  EXPECT_FALSE(present({.key = "a", .payload = "new"}));
  on(Replied{});
  EXPECT_TRUE(present(b));
  EXPECT_EQ(only<Send>().commands,
            "*5\r\n$7\r\nRESTORE\r\n$1\r\na\r\n$1\r\n0\r\n$3\r\nnew\r\n$7\r\nREPLACE\r\n");
  on(Replied{});
  EXPECT_FALSE(present({.key = "a", .is_gone = true}));
  EXPECT_NE(only<Send>().commands.find("$3\r\nnew\r\n$7\r\nREPLACE\r\n$6\r\nABSTTL"),
            std::string::npos)
      << "a key that was deleted here is deleted there";
  on(Replied{});
  EXPECT_TRUE(present({.key = "a", .is_gone = true}));
  EXPECT_EQ(only<Over>().error, "");
}

TEST_F(KeyMigrationTest, an_expiry_that_changed_is_a_change) {
  begin({}, {b});
  on(Replied{});
  EXPECT_FALSE(present({.key = "b", .payload = "2"}));
  EXPECT_EQ(only<Send>().replies, 1U);
}

TEST_F(KeyMigrationTest, keeps_refused_keys_and_reports_the_first_error) {
  begin({}, {a, b});
  on(Replied{"BUSYKEY Target key name already exists."});
  EXPECT_TRUE(out.empty());
  on(Replied{});
  EXPECT_TRUE(present(b));
  EXPECT_EQ(only<Over>().error,
            "ERR Target instance replied with error: BUSYKEY Target key name already exists.");
}

TEST_F(KeyMigrationTest, keeps_all_keys_when_the_target_refuses_the_database) {
  begin({.password = "secret", .database = 99}, {a});
  EXPECT_EQ(only<Send>().replies, 3U);
  on(Replied{});
  on(Replied{"ERR DB index is out of range"});
  on(Replied{});
  EXPECT_EQ(only<Over>().error,
            "ERR Target instance replied with error: ERR DB index is out of range");
}

TEST_F(KeyMigrationTest, with_copy_no_key_is_deleted) {
  begin({.keeps = true}, {a});
  on(Replied{});
  EXPECT_EQ(only<Over>().error, "");
}

TEST_F(KeyMigrationTest, leaves_the_keys_to_the_primary_of_a_node_that_became_a_replica) {
  begin({}, {a});
  on(Replied{});
  out.clear();
  EXPECT_FALSE(core->on_present(nullptr, 1000, out));
  EXPECT_TRUE(only<Over>().error.starts_with("READONLY"));
}

TEST_F(KeyMigrationTest, ends_when_the_target_is_gone_or_silent) {
  begin({}, {a});
  on(Disconnected{});
  EXPECT_EQ(only<Over>().error, "IOERR error or timeout reading from target instance");
  core.emplace(Request{}, std::vector{a});
  on(Disconnected{.was_connected = false});
  EXPECT_EQ(only<Over>().error, "IOERR error or timeout writing to target instance");
  core.emplace(Request{.timeout = 2s}, std::vector{a});
  out.clear();
  core->tick(Instant{5s}, Instant{6999ms}, out);
  EXPECT_TRUE(out.empty());
  core->tick(Instant{5s}, Instant{7s}, out);
  EXPECT_EQ(only<Over>().error, "IOERR error or timeout reading from target instance");
  on(Replied{});
  EXPECT_TRUE(out.empty()) << "nothing happens after the end";
}

}  // namespace
}  // namespace banyan::migration

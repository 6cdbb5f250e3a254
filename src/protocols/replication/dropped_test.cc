#include "protocols/replication/dropped.h"

#include <gtest/gtest.h>

#include "resp/by_server.h"
#include "resp/request_writer.h"

namespace banyan::replication {
namespace {

const std::string kPing = resp::encode_command({"PING"});
const std::string kOne = resp::encode_command({"SET", "one", "1"});
const std::string kTwo = resp::encode_command({"SET", "two", "2"});

std::string select(const char* database) { return resp::encode_command({"SELECT", database}); }
std::int64_t size(const std::string& text) { return static_cast<std::int64_t>(text.size()); }

TEST(Dropped, is_what_ends_behind_the_last_common_byte) {
  const std::string stream = kOne + kTwo;
  const Dropped dropped = dropped_after(100 + size(kOne), stream, 100, 0);
  EXPECT_EQ(dropped.text, select("0") + kTwo);
  EXPECT_EQ(dropped.writes, 1U);
  EXPECT_EQ(dropped_after(100 + size(stream), stream, 100, 0).writes, 0U);
  EXPECT_EQ(dropped_after(0, stream, 100, 0).writes, 2U);
}

TEST(Dropped, selects_the_database_that_the_stream_had_selected_before) {
  const std::string before = select("7") + kOne;
  EXPECT_EQ(dropped_after(size(before), before + kTwo, 0, 3).text, select("7") + kTwo);
  EXPECT_EQ(dropped_after(0, kTwo, 0, 3).text, select("3") + kTwo);
  // The common end may lie between a SELECT and the command after it.
  EXPECT_EQ(dropped_after(size(select("7")), before, 0, 3).text, select("7") + kOne);
}

TEST(Dropped, has_nothing_that_was_only_said_to_replicas) {
  const std::string ask = resp::encode_command({"REPLCONF", "GETACK", "*"});
  const Dropped dropped = dropped_after(0, kPing + ask + kPing, 0, 0);
  EXPECT_EQ(dropped.text, "");
  EXPECT_EQ(dropped.writes, 0U);
}

TEST(Dropped, has_only_what_clients_wrote) {
  const auto all = [](std::initializer_list<std::string> commands) {
    std::string stream;
    for (const std::string& command : commands) stream += command;
    return dropped_after(0, stream, 0, 0);
  };
  const std::string expired = resp::encode_command({resp::by_server("DEL"), "k"});
  const std::string field = resp::encode_command({resp::by_server("HDEL"), "h", "f"});
  const std::string moved = resp::encode_command({resp::by_server("UNLINK"), "k"});
  const std::string hello = resp::encode_command({"PUBLISH", "__sentinel__:hello", "text"});
  const std::string shard = resp::encode_command({"spublish", "c", "text"});
  const std::string multi = resp::encode_command({"MULTI"}), exec = resp::encode_command({"EXEC"});
  EXPECT_EQ(all({expired, field, hello, shard, multi, moved, hello, exec}).text, "");
  const std::string deleted = resp::encode_command({"DEL", "k"});
  const std::string typed = resp::encode_command({"del", "k"});
  const Dropped dropped = all({expired, deleted, typed, multi, expired, kOne, exec});
  EXPECT_EQ(dropped.text, select("0") + deleted + typed + multi + kOne + exec);
  EXPECT_EQ(dropped.writes, 3U);
}

TEST(Dropped, keeps_transactions_whole_and_leaves_out_half_a_command) {
  const std::string multi = resp::encode_command({"MULTI"}), exec = resp::encode_command({"EXEC"});
  const std::string block = multi + kOne + kTwo + exec;
  const Dropped dropped = dropped_after(0, block + kOne.substr(0, 9), 0, 0);
  EXPECT_EQ(dropped.text, select("0") + block);
  EXPECT_EQ(dropped.writes, 2U);
}

}  // namespace
}  // namespace banyan::replication

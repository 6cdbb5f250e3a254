#include "programs/proxy/core/slow_log.h"

#include <gtest/gtest.h>

namespace banyan::proxy {
namespace {

using Shown = std::vector<std::string>;

Shown shown(const std::vector<Bytes>& words) {
  std::string notes = "what came before";
  const std::size_t at = notes.size();
  append_note(notes, words, {});
  append_note(notes, {}, "*1\r\n$4\r\nPING\r\n");
  return read_note(Bytes(notes).substr(at));
}

TEST(SlowLog, shows_the_beginning_of_what_is_long) {
  EXPECT_EQ(shown({"PING"}), Shown{"PING"});
  const std::string text(1000, 'x');
  EXPECT_EQ(
      shown({"SET", "", text, "EX", "5"}),
      (Shown{"SET", "", text.substr(0, 230) + "... (770 more bytes)", "... (2 more arguments)"}));
  for (std::size_t size = 0; size < 300; ++size) {  // wherever it is cut
    const Shown some = shown({"SET", Bytes(text).substr(0, size), "value"});
    EXPECT_EQ(some == (Shown{"SET", text.substr(0, size), "value"}), size <= 226) << size;
    EXPECT_EQ(some.at(0), "SET");
  }
}

TEST(SlowLog, keeps_secrets) {
  EXPECT_EQ(shown({"config", "SET", "requirepass", "a", "port", "1"}),
            (Shown{"config", "SET", "requirepass", "(redacted)", "port", "1"}));
  EXPECT_EQ(shown({"ACL", "SETUSER", "app", ">secret"}).back(), "(redacted)");
}

TEST(SlowLog, forgets_the_oldest) {
  SlowLog log(1, 4);
  for (std::size_t i = 0; i < SlowLog::kLengthMax + 2; ++i) log.add({});
  EXPECT_EQ(log.entries().size(), SlowLog::kLengthMax);
  EXPECT_EQ(log.entries().front().id, 9U);
}

}  // namespace
}  // namespace banyan::proxy

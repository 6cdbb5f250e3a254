#include "programs/dashboard/store/troubles.h"

#include <gtest/gtest.h>

#include "net/kernel_env.h"

namespace banyan::dashboard {
namespace {

struct StoreTroubles : testing::Test {
  using Task = Troubles::Task;
  net::KernelEnv env;
  std::vector<std::string> lines;
  Troubles troubles{env.main_loop(), "silent",
                    [this](const std::string& line) { lines.push_back(line); }};
};

TEST_F(StoreTroubles, a_task_that_works_does_not_hide_one_that_fails) {
  EXPECT_EQ(troubles.text(), "silent");
  troubles.note(Task::renewing, "full");
  troubles.note(Task::electing, "full");
  EXPECT_EQ(troubles.text(), "silent; full");
  troubles.clear(Task::reading);
  troubles.clear(Task::renewing);
  EXPECT_EQ(troubles.text(), "full");
  troubles.clear(Task::electing);
  EXPECT_EQ(troubles.text(), "");
  EXPECT_EQ(troubles.last().text, "full");
}

TEST_F(StoreTroubles, a_cause_that_comes_and_goes_is_logged_once) {
  for (int i = 0; i < 3; ++i) {
    troubles.note(Task::reading, "down");
    troubles.clear(Task::reading);
    troubles.clear(Task::reading);
  }
  EXPECT_EQ(lines, std::vector<std::string>{"The store has a problem: down"});
}

}  // namespace
}  // namespace banyan::dashboard

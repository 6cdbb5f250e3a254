#include "programs/dashboard/store/file_store.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "base/text_file.h"
#include "net/kernel_env.h"

namespace banyan::dashboard {
namespace {

const Records kRecords = {{"activity/1", R"({"text":"a b"})"}, {"jobs/1", "[1,2]"}};

std::string error_of(Bytes text) {
  const Result<Records> records = read_records(text);
  return records ? "none" : records.error().describe();
}

TEST(DashboardFile, is_read_as_it_was_written) {
  EXPECT_EQ(*read_records(write_records(kRecords)), kRecords);
  EXPECT_EQ(*read_records(write_records({})), Records());
}

TEST(DashboardFile, is_refused_if_a_part_is_missing) {
  const std::string text = write_records(kRecords);
  for (std::size_t size = 0; size + 1 < text.size(); ++size)
    EXPECT_NE(error_of(Bytes(text).substr(0, size)), "none") << size;
}

TEST(DashboardFile, says_which_line_is_damaged) {
  EXPECT_NE(error_of("banyan-dashboard 1\na 1\nb {\"x\nend\n").find("line 3"), std::string::npos);
  EXPECT_NE(error_of("banyan-dashboard 2\nend\n").find("later version"), std::string::npos);
  EXPECT_NE(error_of("banyan-dashboard 1\nend\na 1\n").find("line 3"), std::string::npos);
}

TEST(DashboardFile, keeps_nothing_of_a_write_that_failed) {
  net::KernelEnv env;
  const std::string folder = testing::TempDir() + "dashboard-file", path = folder + "/state";
  std::filesystem::remove_all(folder);
  std::filesystem::create_directory(folder);
  const auto store = *FileStore::open(env, path);
  const Records before = {{"a", "1"}, {"b", "1"}}, after = {{"a", "1"}, {"b", "1"}, {"d", "3"}};
  const auto end = [&](const Result<>& done) {
    EXPECT_TRUE(done.has_value());
    EXPECT_EQ(store->trouble(), "");
    EXPECT_EQ(store->records(), after);
    env.stop(0);
  };
  const auto mend = [&](const Result<>& done) {
    EXPECT_FALSE(done.has_value());
    EXPECT_NE(store->trouble(), "");
    EXPECT_EQ(store->records(), before);
    std::filesystem::rename(folder + ".away", folder);
    store->write({{"d", "3"}}, end);
  };
  store->write({{"a", "1"}, {"b", "1"}}, [&](const Result<>& done) {
    EXPECT_TRUE(done.has_value());
    std::filesystem::rename(folder, folder + ".away");
    store->write({{"a", "2"}, {"b", std::nullopt}, {"c", "2"}}, mend);
  });
  EXPECT_EQ(env.run(), 0);
  EXPECT_EQ(*read_records(*read_text_file(env.files(), path)), after);
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace banyan::dashboard

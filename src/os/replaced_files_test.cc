// Files that others rename, link, protect or limit while the node uses them.
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/text_file.h"
#include "os/allowance.h"
#include "os/kernel_files.h"
#include "os/log_writer.h"

namespace banyan::os {
namespace {

struct ReplacedFilesTest : testing::Test {
  ReplacedFilesTest() {
    std::string name = testing::TempDir() + "banyan-XXXXXX";
    directory = ::mkdtemp(name.data());
  }
  ~ReplacedFilesTest() override { std::filesystem::remove_all(directory); }
  std::string at(const std::string& name) const { return directory + "/" + name; }
  std::string content(const std::string& name) {
    return read_text_file(files, at(name)).value_or("(none)");
  }
  void put(const std::string& name, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(at(name)).parent_path());
    std::ofstream(at(name)) << text;
  }
  unsigned mode(const std::string& name) const {
    struct stat status{};
    EXPECT_EQ(::stat(at(name).c_str(), &status), 0);
    return status.st_mode & 0777;
  }

  KernelFiles files;
  std::string directory;
};

TEST_F(ReplacedFilesTest, permissions_stay_and_new_files_are_closed_to_others) {
  for (const unsigned wanted : {0600U, 0664U, 0444U}) {
    put("a", "old\n");
    ::chmod(at("a").c_str(), wanted);
    ASSERT_TRUE(write_whole_file(files, at("a"), "new\n"));
    EXPECT_EQ(mode("a"), wanted);
    EXPECT_EQ(content("a"), "new\n");
    std::filesystem::remove(at("a"));
  }
  ASSERT_TRUE(write_whole_file(files, at("fresh"), "x\n"));
  EXPECT_EQ(mode("fresh") & 0007, 0U);
}

TEST_F(ReplacedFilesTest, the_owner_stays_when_root_writes) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root";
  put("a", "old\n");
  ASSERT_EQ(::chown(at("a").c_str(), 1234, 5678), 0);
  ASSERT_TRUE(write_whole_file(files, at("a"), "new\n"));
  struct stat status{};
  ASSERT_EQ(::stat(at("a").c_str(), &status), 0);
  EXPECT_EQ(status.st_uid, 1234U);
  EXPECT_EQ(status.st_gid, 5678U);
}

TEST_F(ReplacedFilesTest, links_stay_links) {
  put("data/real", "old\n");
  std::filesystem::create_symlink("data/real", at("relative"));
  std::filesystem::create_symlink(at("relative"), at("absolute"));
  ASSERT_TRUE(write_whole_file(files, at("absolute"), "new\n"));
  EXPECT_TRUE(std::filesystem::is_symlink(at("absolute")));
  EXPECT_TRUE(std::filesystem::is_symlink(at("relative")));
  EXPECT_EQ(content("data/real"), "new\n");
}

// In place, a power cut could leave both texts in the file.
TEST_F(ReplacedFilesTest, a_file_in_a_writable_directory_is_replaced_by_rename) {
  put("a", "old\n");
  std::filesystem::create_hard_link(at("a"), at("twin"));
  put("a.tmp", "left by a crash\n");
  ::chmod(at("a.tmp").c_str(), 0444);
  ASSERT_TRUE(write_whole_file(files, at("a"), "new\n"));
  EXPECT_EQ(content("a"), "new\n");
  EXPECT_EQ(content("twin"), "old\n");
  EXPECT_FALSE(files.exists(at("a.tmp")));
}

TEST_F(ReplacedFilesTest, the_log_goes_on_under_its_name) {
  LogWriter log;
  put("logs/server.log", "");
  ASSERT_TRUE(log.set_file(at("logs/server.log")));
  log.write("1\n");
  std::filesystem::rename(at("logs/server.log"), at("logs/server.log.1"));
  log.write("2\n");
  EXPECT_EQ(content("logs/server.log.1"), "1\n");
  EXPECT_EQ(content("logs/server.log"), "2\n");
  std::filesystem::remove(at("logs/server.log"));
  log.write("3\n");
  EXPECT_EQ(content("logs/server.log"), "3\n");
  std::filesystem::resize_file(at("logs/server.log"), 0);  // copytruncate
  log.write("4\n");
  EXPECT_EQ(content("logs/server.log"), "4\n");
  std::filesystem::rename(at("logs"), at("gone"));
  log.write("5\n");
  EXPECT_EQ(content("gone/server.log"), "4\n5\n");
  std::filesystem::create_directory(at("logs"));
  log.write("6\n");
  EXPECT_EQ(content("logs/server.log"), "6\n");
}

TEST_F(ReplacedFilesTest, limits_of_control_groups_are_found_where_either_version_has_them) {
  put("v2/cpu.max", "max 100000\n");
  put("v2/a/cpu.max", "150000 100000\n");
  put("v2/a/b/cpu.max", "400000 100000\n");
  put("v2/a/b/memory.max", "1000000\n");
  GroupLimits limits = read_group_limits("0::/a/b\n", at("v2"));
  EXPECT_EQ(limits.cores, 2U);
  EXPECT_EQ(limits.memory_bytes, 1000000U);
  // Inside a container of version 1 the path is the host's.
  put("v1/cpu/cpu.cfs_quota_us", "300000\n");
  put("v1/cpu/cpu.cfs_period_us", "100000\n");
  put("v1/memory/memory.limit_in_bytes", "2000000\n");
  limits = read_group_limits("4:memory:/docker/f00\n3:cpu:/docker/f00\n", at("v1"));
  EXPECT_EQ(limits.cores, 3U);
  EXPECT_EQ(limits.memory_bytes, 2000000U);
  put("v1/cpu/cpu.cfs_quota_us", "-1\n");
  EXPECT_EQ(read_group_limits("3:cpu:/\n", at("v1")).cores, 0U);
  EXPECT_EQ(read_group_limits("nonsense\n", at("none")).memory_bytes, 0U);
}

TEST_F(ReplacedFilesTest, the_memory_limit_is_the_lowest_at_which_the_kernel_steps_in) {
  put("v2/a/memory.high", "3000000\n");
  put("v2/a/b/memory.high", "max\n");
  put("v2/a/b/memory.max", "4000000\n");
  EXPECT_EQ(read_group_limits("0::/a/b\n", at("v2")).memory_bytes, 3000000U);
  put("v1/memory/memory.limit_in_bytes", "9223372036854771712\n");
  put("v1/memory/memory.stat",
      "rss 7\nhierarchical_memory_limit 5000000\nhierarchical_memsw_limit 9000000\n");
  const GroupLimits limits = read_group_limits("4:memory:/task/container\n", at("v1"));
  EXPECT_EQ(limits.memory_bytes, 5000000U);
  EXPECT_TRUE(limits.is_complete);
}

TEST_F(ReplacedFilesTest, a_limit_that_cannot_be_read_is_not_taken_for_none) {
  put("v2/memory.max/in-the-way", "");
  EXPECT_FALSE(read_group_limits("0::/\n", at("v2")).is_complete);
}

}  // namespace
}  // namespace banyan::os

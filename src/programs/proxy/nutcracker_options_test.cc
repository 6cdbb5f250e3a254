#include "programs/proxy/nutcracker_options.h"

#include <gtest/gtest.h>

#include "programs/proxy/command_line.h"

namespace banyan::proxy {
namespace {

using Mode = NutcrackerOptions::Mode;

NutcrackerOptions parsed(const std::vector<std::string>& arguments) {
  EXPECT_TRUE(are_for_nutcracker(arguments));
  const auto options = parse_nutcracker_options(arguments);
  if (options) return *options;
  ADD_FAILURE() << options.error().describe();
  return {};
}

std::string refusal(const std::vector<std::string>& arguments) {
  const auto options = parse_nutcracker_options(arguments);
  return options ? "none" : std::string(options.error().describe());
}

TEST(NutcrackerOptions, come_in_all_forms) {
  const auto options = parsed({"-dv", "7", "-c/etc/n.yml", "--stats-port=1234", "--stats-addr",
                               "127.0.0.1", "-o", "/log", "-p", "/pid", "-i", "100", "-m512"});
  EXPECT_TRUE(options.is_daemon);
  EXPECT_EQ(options.log_level, 7);
  EXPECT_EQ(options.file, "/etc/n.yml");
  EXPECT_EQ(options.statistics.to_string(), "127.0.0.1:1234");
  EXPECT_EQ(options.log_file + options.pid_file, "/log/pid");
  EXPECT_EQ(parsed({"-t"}).mode, Mode::test);
  EXPECT_EQ(parsed({"--describe-stats"}).mode, Mode::describe);
  EXPECT_EQ(parsed({"-V"}).mode, Mode::version);
  EXPECT_EQ(parsed({"-c", "x"}).statistics.to_string(), "0.0.0.0:22222");
}

TEST(NutcrackerOptions, are_told_apart_from_ours) {
  EXPECT_FALSE(are_for_nutcracker({}));
  EXPECT_FALSE(are_for_nutcracker({"-v"}));
  EXPECT_FALSE(are_for_nutcracker({"--workers", "2", "--listen", "1", "redis://h"}));
}

TEST(NutcrackerOptions, are_refused_by_name) {
  EXPECT_EQ(refusal({"-c"}), "-c needs a value");
  EXPECT_EQ(refusal({"-t", "--hush"}), "unknown option '--hush'");
  EXPECT_EQ(refusal({"-s", "0"}), "-s 0: a number from 1 to 65535 is needed");
  EXPECT_EQ(refusal({"-t", "file"}), "unknown argument 'file'");
}

}  // namespace
}  // namespace banyan::proxy

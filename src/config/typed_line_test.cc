#include "config/typed_line.h"

#include <gtest/gtest.h>

#include "config/config.h"
#include "config/config_file.h"
#include "config/memory_files.h"

namespace banyan::config {
namespace {

struct TypedLineTest : testing::Test {
  MemoryFiles files;
  Settings settings;
  std::vector<std::string> warnings;

  std::string read(const std::string& text, const std::string& directory = {}) {
    settings = {};
    warnings.clear();
    ConfigReader reader(files, settings, false, directory);
    if (auto result = reader.read_text(text, "it"); !result)
      return std::string(result.error().text());
    return reader.finish(warnings) ? "" : "does not fit";
  }
  void expect_warning(const std::string& part) {
    ASSERT_EQ(warnings.size(), 1u) << part;
    EXPECT_NE(warnings[0].find(part), std::string::npos) << warnings[0];
  }
};

TEST_F(TypedLineTest, what_redis_refuses_is_read_as_it_was_meant_and_the_log_says_so) {
  for (const char* line :
       {"timeout=77", "timeout = 77", "timeout: 77", "timeout =77", "timeout 77 # seconds",
        "timeout 77 #seconds", "timeout\u00a077", "timeout \u201c77\u201d",
        "timeout \xa0"
        "77"}) {
    EXPECT_EQ(read(line), "") << line;
    EXPECT_EQ(settings.network.idle_timeout.count(), 77) << line;
    expect_warning("line 1 of it: the line for 'timeout' contains ");
  }
  EXPECT_EQ(read("\x1b[32m# mine\x1b[0m\n\u00a0\n\ufeff# more\n\x1b[1;32mtimeout\x1b[0m 77"), "");
  EXPECT_EQ(settings.network.idle_timeout.count(), 77);
  EXPECT_EQ(read("save 900 1 # often\nrename-command KEYS \"\" # slow"), "");
  EXPECT_EQ(settings.persistence.save_points, (std::vector<SavePoint>{{900, 1}}));
  EXPECT_EQ(settings.security.renamed_commands.size(), 1u);
  EXPECT_EQ(read("bind 127.0.0.1 # here\nrequirepass \u201cmy secret\u201d"), "");
  EXPECT_EQ(settings.network.bind, std::vector<std::string>{"127.0.0.1"});
  EXPECT_EQ(settings.security.password, "my secret");
  EXPECT_EQ(read("user default on nopass ~* &* +@all # everyone"), "");
  EXPECT_EQ(settings.security.users[0].words.size(), 6u);
}

TEST_F(TypedLineTest, what_redis_accepts_is_read_as_redis_reads_it) {
  EXPECT_EQ(read("requirepass \u201csecret\u201d"), "");
  EXPECT_EQ(settings.security.password, "\u201csecret\u201d");
  expect_warning("'requirepass' contains curly quotes");
  EXPECT_EQ(read("requirepass ="), "");
  EXPECT_EQ(settings.security.password, "=");
  expect_warning("begins with an equals sign");
  EXPECT_EQ(read("requirepass #1"), "");
  EXPECT_EQ(settings.security.password, "#1");
  EXPECT_EQ(read("requirepass a#b=c"), "");
  EXPECT_EQ(settings.security.password, "a#b=c");
  EXPECT_EQ(read("rename-command KEYS #keys"), "");
  EXPECT_EQ(settings.security.renamed_commands[0].to, "#keys");
  EXPECT_TRUE(warnings.empty());
}

TEST_F(TypedLineTest, what_stays_wrong_is_refused_with_what_may_be_the_cause) {
  const std::string told = read("timeout=many");
  EXPECT_NE(told.find("(the line contains an equals sign after the name)"), std::string::npos)
      << told;
  EXPECT_EQ(read("no-such=1").find("at line 1 of it") == std::string::npos, false);
}

TEST_F(TypedLineTest, config_set_names_what_only_looks_like_plain_characters) {
  Config config({});
  const auto set = [&](const std::string& name, const std::string& value) {
    const auto result = config.set(std::vector<NameAndValue>{{name, value}}, {});
    return result ? std::string() : result.error().reply_line();
  };
  const std::string told = set("timeout", "\u201c5\u201d");
  EXPECT_NE(told.find("(the value contains curly quotes)"), std::string::npos) << told;
  EXPECT_EQ(set("requirepass", "secret\u00a0"), "");
  warnings = config.take_warnings();
  expect_warning("the value of 'requirepass' contains no-break spaces");
}

TEST_F(TypedLineTest, included_files_are_looked_for_where_redis_looks) {
  files.contents["/start/a.conf"] = "timeout 1";
  files.contents["/start/data/a.conf"] = "timeout 2";
  files.contents["/data/a.conf"] = "timeout 3";
  EXPECT_EQ(read("include a.conf", "/start"), "");
  EXPECT_EQ(settings.network.idle_timeout.count(), 1);
  EXPECT_EQ(read("dir data\ninclude a.conf", "/start"), "");
  EXPECT_EQ(settings.network.idle_timeout.count(), 2);
  EXPECT_EQ(read("dir data\ndir ../../data\ninclude ?.conf", "/start"), "");
  EXPECT_EQ(settings.network.idle_timeout.count(), 3);
  EXPECT_EQ(settings.persistence.directory, "/data");
  const std::string told = read("timeout 1\ninclude b.conf", "/start");
  EXPECT_NE(told.find("line 2 of it"), std::string::npos) << told;
  EXPECT_NE(told.find("'/start/b.conf': No such file"), std::string::npos) << told;
  EXPECT_EQ(read("include [!b].conf", "/start"), "");
  EXPECT_EQ(settings.network.idle_timeout.count(), 1);
  EXPECT_EQ(read("include none*.conf", "/start"), "");
  expect_warning("no file matches the include pattern '/start/none*.conf'");
}

}  // namespace
}  // namespace banyan::config

#include "options/options_file.h"

#include <gtest/gtest.h>

#include "base/text_file.h"
#include "os/kernel_files.h"

namespace banyan::options {
namespace {

using Texts = std::vector<std::string>;

class OptionsFile : public testing::Test {
 protected:
  ~OptionsFile() override { (void)files_.remove(path_); }

  // What `PROGRAM FILE more...` is told; or the error.
  Texts told(const std::string& text, const Texts& more = {}) {
    EXPECT_TRUE(write_whole_file(files_, path_, text));
    Texts arguments = {path_};
    arguments.insert(arguments.end(), more.begin(), more.end());
    const auto all = with_options_file(files_, arguments);
    return all ? *all : Texts{std::string(all.error().describe())};
  }

  os::KernelFiles files_;
  const std::string path_ = testing::TempDir() + "banyan-options-file-test";
};

TEST_F(OptionsFile, each_line_is_an_option) {
  EXPECT_EQ(told("# ours\n\nlisten 6380 redis://a redis://b\r\n  password \"a b\"\n"),
            (Texts{"--listen", "6380", "redis://a", "redis://b", "--password", "a b"}));
}

TEST_F(OptionsFile, further_arguments_come_last) {
  EXPECT_EQ(told("workers 1", {"--workers", "2"}), (Texts{"--workers", "1", "--workers", "2"}));
}

TEST_F(OptionsFile, an_error_names_the_line) {
  EXPECT_EQ(told("workers 1\npassword \"a\n"), Texts{path_ + ", line 2: unbalanced quotes"});
}

TEST_F(OptionsFile, arguments_without_a_file_stay) {
  EXPECT_EQ(with_options_file(files_, {"--workers", "2"}), (Texts{"--workers", "2"}));
  EXPECT_EQ(with_options_file(files_, {"redis://a", "f"}), (Texts{"redis://a", "f"}));
  EXPECT_EQ(with_options_file(files_, {}), Texts{});
  EXPECT_FALSE(with_options_file(files_, {path_ + "-absent"}));
}

}  // namespace
}  // namespace banyan::options

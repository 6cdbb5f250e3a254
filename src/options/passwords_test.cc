#include "options/passwords.h"

#include <gtest/gtest.h>

namespace banyan::options {
namespace {

std::string shown_as(const std::string& word) { return without_passwords(word, {&word, 1}); }

TEST(Passwords, the_login_of_a_url_is_hidden) {
  EXPECT_EQ(shown_as("redis://me:p@ss=/x@host:1/0"), "redis://***@host:1/0");
  EXPECT_EQ(shown_as("me:pet@host"), "***@host");
}

TEST(Passwords, a_url_may_be_quoted_without_its_port) {
  const std::string word = "redis://me:pet@host:1";
  EXPECT_EQ(without_passwords("[redis://me:pet@host]:1", {&word, 1}), "[redis://***@host]:1");
}

TEST(Passwords, values_after_an_equals_sign_are_hidden) {
  EXPECT_EQ(shown_as("--pasword=pet"), "--pasword=***");
  EXPECT_EQ(shown_as("--source=redis://me:pet@host"), "--source=***");
  EXPECT_EQ(shown_as("sasl.Password=pet"), "sasl.Password=***");
}

TEST(Passwords, other_words_stay) {
  for (const std::string word : {"", "redis://host:1", "user=5/s", "proxy@6391.conf", "--name="})
    EXPECT_EQ(shown_as(word), word);
}

TEST(Passwords, a_word_inside_another_does_not_uncover_it) {
  const std::vector<std::string> words = {"--a=pet", "--a=petunia"};
  EXPECT_EQ(refusal("p", Error(Errc::err, "'--a=petunia' or '--a=pet'"), words),
            "p: '--a=***' or '--a=***'; --help describes the arguments\n");
}

}  // namespace
}  // namespace banyan::options

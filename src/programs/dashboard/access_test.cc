#include "programs/dashboard/access.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <openssl/evp.h>

namespace banyan::dashboard {
namespace {

using http::Status;

std::string basic(const std::string& login) {
  std::string encoded((login.size() + 2) / 3 * 4 + 1, '\0');
  const int size = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(encoded.data()),
                                   reinterpret_cast<const unsigned char*>(login.data()),
                                   static_cast<int>(login.size()));
  encoded.resize(static_cast<std::size_t>(size));
  return "Basic " + encoded;
}

struct DashboardAccess : testing::Test {
  std::vector<std::string> locked, answers;
  std::deque<std::pair<Task, Task>> offloaded;
  int verified = 0;
  Access access{
      {.accounts =
           *Accounts::read("# all\nann look a b:c\n\nbob\toperate #" + std::string(kDigest)),
       .secret = "random",
       .offload = [this](Task work,
                         Task done) { offloaded.emplace_back(std::move(work), std::move(done)); },
       .on_locked = [this](const std::string& user,
                           const std::string& from) { locked.push_back(user + " " + from); }}};
  Instant now{};

  static std::string describe(const Access::Admission& user) {
    return user ? fmt::format("{} {}", (*user)->name, name_of((*user)->role))
                : std::to_string(static_cast<int>(user.error().status));
  }
  // Returns "waits" if the answer will be added to `answers`.
  std::string ask(const std::string& login, const std::string& from = "10.0.0.9") {
    const std::string authorization = login.empty() ? "" : basic(login);
    const http::Request request{.method = "GET", .host = "board", .authorization = authorization};
    if (const auto user = access.admit(request, {from, 5, ""}, now)) return describe(*user);
    access.verify(request, {from, 5, ""}, now,
                  [this](const Access::Admission& user) { answers.push_back(describe(user)); });
    return "waits";
  }
  void finish_work() {
    for (; !offloaded.empty(); ++verified) {
      ASSERT_EQ(offloaded.size(), 1U) << "logins are verified one at a time";
      std::pair<Task, Task> tasks = std::move(offloaded.front());
      offloaded.pop_front();
      tasks.first();
      tasks.second();
    }
  }
  std::string admit(const std::string& login, const std::string& from = "10.0.0.9") {
    const std::string answer = ask(login, from);
    finish_work();
    return answer == "waits" ? answers.back() : answer;
  }
  // Of "secret".
  static constexpr Bytes kDigest =
      "2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b";
};

TEST_F(DashboardAccess, knows_its_users) {
  EXPECT_EQ(admit("ann:a b:c"), "ann look");
  EXPECT_EQ(admit("bob:secret"), "bob operate");
  EXPECT_EQ(admit("bob:a b:c"), "401");
  EXPECT_EQ(admit("bob:#" + std::string(kDigest)), "401") << "the digest is no password";
  EXPECT_EQ(admit(""), "401");
  EXPECT_EQ(admit("bob"), "401");
}

TEST_F(DashboardAccess, is_locked_after_ten_wrong_passwords) {
  for (int i = 0; i < 20; ++i) EXPECT_EQ(admit("ann:old"), "401") << "a browser repeats itself";
  for (int i = 1; i < Access::kWrongMax; ++i) EXPECT_EQ(admit(fmt::format("ann:{}", i)), "401");
  EXPECT_EQ(locked, std::vector<std::string>{"ann 10.0.0.9"});
  EXPECT_EQ(admit("ann:a b:c"), "429") << "a right one must not be told from others";
  EXPECT_EQ(admit("ann:a b:c", "10.0.0.8"), "ann look");
  now += Access::kLockTime;
  EXPECT_EQ(admit("ann:a b:c"), "ann look");
}

TEST_F(DashboardAccess, verifies_a_repeated_login_once) {
  for (int i = 0; i < 20; ++i) EXPECT_EQ(ask("bob:secret"), "waits");
  finish_work();
  EXPECT_EQ(answers, std::vector<std::string>(20, "bob operate"));
  EXPECT_EQ(ask("bob:secret", "10.0.0.8"), "bob operate");
  EXPECT_EQ(admit("bob:old"), "401");
  EXPECT_EQ(ask("bob:old"), "401");
  EXPECT_EQ(verified, 2);
}

TEST_F(DashboardAccess, allows_no_more_guesses_if_they_come_together) {
  EXPECT_EQ(admit("bob:secret"), "bob operate");
  for (int i = 0; i < Access::kWrongMax; ++i) EXPECT_EQ(ask(fmt::format("bob:{}", i)), "waits");
  EXPECT_EQ(ask("bob:another"), "429");
  EXPECT_EQ(ask("bob:secret"), "429") << "a right one must not be told from others";
  EXPECT_EQ(ask("bob:secret", "10.0.0.8"), "bob operate");
  finish_work();
  EXPECT_EQ(locked, std::vector<std::string>{"bob 10.0.0.9"});
}

TEST_F(DashboardAccess, serves_known_users_while_too_many_logins_wait) {
  EXPECT_EQ(admit("bob:secret"), "bob operate");
  for (std::size_t i = 0; i < Access::kWaitingMax; ++i)
    EXPECT_EQ(ask("bob:wrong", fmt::format("10.1.0.{}", i)), "waits");
  EXPECT_EQ(ask("bob:secret"), "bob operate");
  EXPECT_EQ(ask("ann:a b:c"), "503");
  for (int i = 0; i < Access::kWrongMax; ++i)
    EXPECT_EQ(ask(fmt::format("bob:{}", i), "10.0.0.8"), "503");
  EXPECT_EQ(ask("bob:secret", "10.0.0.8"), "429") << "those were guesses too";
  finish_work();
  EXPECT_EQ(admit("ann:a b:c"), "ann look");
}

TEST_F(DashboardAccess, refuses_what_pages_of_other_sites_can_send) {
  Access local({.accounts = {}, .secret = {}, .offload = {}, .on_locked = {}});
  const auto status = [&](const http::Request& request) {
    const auto user = local.admit(request, {"127.0.0.1", 5, ""}, now);
    if (!user) return Status::unavailable;
    return *user ? Status::ok : user->error().status;
  };
  EXPECT_EQ(status({.method = "GET", .host = "localhost:80"}), Status::ok);
  EXPECT_EQ(status({.method = "GET", .host = "127.0.0.1.example"}), Status::forbidden);
  EXPECT_EQ(status({.method = "POST", .host = "localhost", .content_type = "text/plain"}),
            Status::bad_request);
  EXPECT_EQ(status({.method = "POST", .host = "localhost", .content_type = "application/json"}),
            Status::ok);
}

}  // namespace
}  // namespace banyan::dashboard

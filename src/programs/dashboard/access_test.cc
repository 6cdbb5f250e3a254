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
  std::vector<std::string> locked;
  Access access{*read_users("# all\nann look a b:c\n\nbob\toperate #" + std::string(kDigest)),
                Role::operate, [this](const std::string& user, const std::string& from) {
                  locked.push_back(user + " " + from);
                }};
  Instant now{};

  std::string admit(const std::string& login, const std::string& from = "10.0.0.9") {
    const std::string authorization = login.empty() ? "" : basic(login);
    const auto user = access.admit(
        {.method = "GET", .host = "board", .authorization = authorization}, {from, 5, ""}, now);
    return user ? fmt::format("{} {}", (*user)->name, name_of((*user)->role))
                : std::to_string(static_cast<int>(user.error().status));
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

TEST_F(DashboardAccess, refuses_what_pages_of_other_sites_can_send) {
  Access local({}, Role::operate, {});
  const auto status = [&](const http::Request& request) {
    const auto user = local.admit(request, {"127.0.0.1", 5, ""}, now);
    return user ? Status::ok : user.error().status;
  };
  EXPECT_EQ(status({.method = "GET", .host = "localhost:80"}), Status::ok);
  EXPECT_EQ(status({.method = "GET", .host = "127.0.0.1.example"}), Status::forbidden);
  EXPECT_EQ(status({.method = "POST", .host = "localhost", .content_type = "text/plain"}),
            Status::bad_request);
  EXPECT_EQ(status({.method = "POST", .host = "localhost", .content_type = "application/json"}),
            Status::ok);
}

TEST(DashboardUsers, that_are_wrong_are_named) {
  for (const Bytes text :
       {"", "# none", "ann look", "ann admin x", "a:b look x", "a look x\na look y"})
    EXPECT_FALSE(read_users(text).has_value()) << text;
  EXPECT_EQ(read_users("a look x\nb").error().describe().substr(0, 7), "line 2:");
}

}  // namespace
}  // namespace banyan::dashboard

#include "programs/proxy/operation_options.h"

#include <gtest/gtest.h>

namespace banyan::proxy {
namespace {

using Words = std::vector<std::string>;

std::string why_not(Words words) {
  const auto operation = take_operation(words);
  return operation ? "none" : std::string(operation.error().describe());
}

TEST(OperationOptions, leave_the_others_in_their_order) {
  Words words = {"--listen",
                 "6380",
                 "redis://h",
                 "--limit",
                 "user=5/s",
                 "--workers",
                 "2",
                 "--limit",
                 "address=1mb/s",
                 "--max-reply",
                 "16mb",
                 "--metrics",
                 "[::1]:9",
                 "--tls-auth-clients",
                 "optional",
                 "--slowlog-slower-than",
                 "-1"};
  const auto operation = take_operation(words);
  ASSERT_TRUE(operation);
  EXPECT_EQ(words, (Words{"--listen", "6380", "redis://h", "--workers", "2"}));
  EXPECT_EQ(operation->limits.size(), 2U);
  EXPECT_EQ(operation->reply_max, 16U * 1024 * 1024);
  EXPECT_EQ(operation->metrics->host, "::1");
  EXPECT_EQ(operation->metrics->port, 9);
  EXPECT_EQ(operation->tls.clients, PeerCertificate::optional);
  EXPECT_FALSE(operation->slower_than);
}

TEST(OperationOptions, are_refused_by_name) {
  EXPECT_EQ(why_not({"--metrics"}), "--metrics needs a value");
  EXPECT_EQ(why_not({"--metrics", "x"}), "--metrics x: expected PORT, HOST:PORT or /path");
  EXPECT_EQ(why_not({"--max-clients", "0"}),
            "--max-clients 0: expected a number such as 1000 or 16mb");
  EXPECT_EQ(why_not({"--tls-auth-clients", "maybe"}),
            "--tls-auth-clients maybe: expected yes, optional or no");
  EXPECT_TRUE(why_not({"--limit", "user=5"}).ends_with("the amount has to end with /s"));
}

}  // namespace
}  // namespace banyan::proxy

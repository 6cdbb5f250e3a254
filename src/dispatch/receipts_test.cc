#include "dispatch/receipts.h"

#include <gtest/gtest.h>

#include "dispatch/client_state.h"
#include "dispatch/node_for_test.h"

namespace banyan::dispatch {
namespace {

TEST(ReceiptTable, keeps_only_the_latest_receipt_of_an_owner) {
  Receipts receipts;
  EXPECT_TRUE(receipts.keep({"a", 1, "one"}, {}));
  EXPECT_TRUE(receipts.keep({"b", 1, "other"}, {}));
  EXPECT_TRUE(receipts.keep({"a", 3, "three"}, {}));
  EXPECT_FALSE(receipts.keep({"a", 2, "late"}, {}));
  EXPECT_EQ(receipts.find({"a", 1}), std::nullopt);
  EXPECT_EQ(receipts.find({"a", 3}), "three");
  EXPECT_EQ(receipts.find({"b", 1}), "other");
}

TEST(ReceiptTable, is_bounded_in_size_and_in_time) {
  Receipts receipts;
  const std::string large(Receipts::kReplyBytesMax - 10, 'x');
  EXPECT_FALSE(receipts.keep({"too large", 1, large + "0123456789"}, {}));
  for (int i = 0; i < 5; ++i)
    EXPECT_TRUE(receipts.keep({std::to_string(i), 1, large}, Instant() + i * 1s));
  EXPECT_LE(receipts.memory_bytes(), Receipts::kBytesMax);
  EXPECT_FALSE(receipts.find({"0", 1}));
  receipts.expire(Instant() + Receipts::kLifetime + 3s);
  EXPECT_FALSE(receipts.find({"3", 1}));
  EXPECT_TRUE(receipts.find({"4", 1}));
  receipts.expire(Instant() + Receipts::kLifetime + 4s);
  EXPECT_EQ(receipts.memory_bytes(), 0);
}

struct Receipted : testing::Test {
  const std::string first = "*2\r\n$1\r\nk\r\n$1\r\n1\r\n";
  const std::string second = "*2\r\n$1\r\nk\r\n$1\r\n2\r\n";
  TestNode node;

  std::string send(std::uint64_t client, std::uint64_t number, const std::string& line) {
    state_of(node.worker().client(client).session).receipt = ReceiptTicket{"caller", number};
    return node.send(client, line);
  }
};

TEST_F(Receipted, a_repeated_command_gets_its_reply_again_and_takes_nothing) {
  node.send(9, "SET k 1");
  EXPECT_EQ(send(1, 7, "BTAKE k 0"), first);
  node.send(9, "SET k 2");
  EXPECT_EQ(send(2, 7, "BTAKE k 0"), first);
  EXPECT_EQ(send(2, 8, "BTAKE k 0"), second);
}

TEST_F(Receipted, a_command_that_has_waited_leaves_a_receipt_too) {
  EXPECT_EQ(send(1, 7, "BTAKE k 0"), "");
  node.send(9, "SET k 1");
  EXPECT_EQ(node.worker().take(1), first);
  EXPECT_EQ(send(2, 7, "BTAKE k 0"), first);
}

TEST_F(Receipted, what_an_abandoned_attempt_takes_goes_to_the_one_that_still_waits) {
  send(1, 7, "BTAKE k 0");  // its connection is dead, but the server does not know that yet
  send(2, 7, "BTAKE k 0");
  send(3, 7, "BTAKE j k 1");
  node.send(9, "SET k 1");
  node.advance(2s);
  EXPECT_EQ(node.worker().take(3), first) << "at its timeout";
  node.send(9, "SET k 2");
  EXPECT_EQ(node.worker().take(2), first) << "or with the next element, which stays";
  EXPECT_EQ(node.send(9, "EXISTS k"), ":1\r\n");
}

TEST_F(Receipted, a_timeout_or_an_error_leaves_no_receipt) {
  send(1, 7, "BTAKE k 1");
  node.advance(2s);
  EXPECT_EQ(node.worker().take(1), "*-1\r\n");
  EXPECT_TRUE(send(1, 7, "BTAKE k x").starts_with('-'));
  EXPECT_EQ(node.shared.receipts.memory_bytes(), 0);
}

TEST_F(Receipted, a_ticket_holds_for_one_blocking_command) {
  EXPECT_EQ(send(1, 7, "SET k 1"), kOk);
  EXPECT_EQ(node.send(1, "BTAKE k 0"), first);
  EXPECT_EQ(node.shared.receipts.memory_bytes(), 0);
  node.send(9, "SET k 1");
  EXPECT_EQ(send(1, 8, "BTAKE k 0"), first);
  node.send(9, "SET k 2");
  EXPECT_EQ(node.send(1, "BTAKE k 0"), second);
}

}  // namespace
}  // namespace banyan::dispatch

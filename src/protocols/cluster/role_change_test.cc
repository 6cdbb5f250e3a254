#include <gtest/gtest.h>

#include "protocols/cluster/cluster.h"

namespace banyan::cluster {
namespace {

// This node is the primary a. The node b has just become its replica, and reports the epoch of a,
// which is lower than the one that b had.
struct RoleChange : testing::Test {
  const std::string a = std::string(40, 'a'), b = std::string(40, 'b');
  Time now{Instant{} + 1h, 1'700'000'000'000};
  Cluster core{parse_nodes(a + " h:1@2 myself,master - 0 0 1 connected 0-16383\n" + b +
                           " h:3@4 master - 0 0 0 connected\n"
                           "vars currentEpoch 1 lastVoteEpoch 0\n")
                   .value(),
               {},
               1,
               now};
  LinkId link;
  int unanswered = 0;

  void take(const Actions& actions) {
    for (const Action& action : actions) {
      if (const auto* connect = std::get_if<Connect>(&action)) link = connect->link;
      const auto* send = std::get_if<Send>(&action);
      if (send != nullptr && send->message->header.type == MessageType::ping) ++unanswered;
    }
  }
  void tell(const Event& event) {
    Actions actions;
    core.on(event, now, actions);
    take(actions);
  }
  void hear(MessageType type, bool is_replica) {
    const Header header{.type = type,
                        .sender = *NodeId::parse(b),
                        .primary = is_replica ? *NodeId::parse(a) : NodeId(),
                        .address = {.host = "h", .port = 3, .bus_port = 4},
                        .flags = is_replica ? kReplica : kPrimary,
                        .current_epoch = Epoch{2},
                        .config_epoch = Epoch{is_replica ? 1U : 2U},
                        .statement = is_replica ? 11U : 10U};
    tell(Received{
        .link = type == MessageType::pong ? link : LinkId{.number = 1, .is_inbound = true},
        .peer_host = "h",
        .local_host = "h",
        .message = std::make_shared<const Message>(Message{.header = header, .body = Gossip{}})});
  }
};

TEST_F(RoleChange, is_confirmed_at_once_even_if_both_statements_arrive_together) {
  Actions actions;
  now.instant += Cluster::kTick;
  core.tick(now, actions);
  take(actions);
  tell(Connected{link});
  now.instant += 1ms;
  hear(MessageType::ping, false);
  hear(MessageType::ping, true);
  for (int answers = 0; unanswered > 0; --unanswered) {
    ASSERT_LT(++answers, 10);
    now.instant += 1ms;
    hear(MessageType::pong, true);
  }
  EXPECT_EQ(core.state().find(*NodeId::parse(b))->primary.text(), a);
}

}  // namespace
}  // namespace banyan::cluster

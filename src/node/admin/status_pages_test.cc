#include "node/admin/status_pages.h"

#include <gtest/gtest.h>

#include "programs/server/world_for_test.h"

namespace banyan::node {
namespace {

constexpr Bytes kAsk = "GET /health HTTP/1.1\r\nHost: n\r\n\r\n";

struct StatusPagesTest : testing::Test {
  TestWorld w{{"--metrics-port", "9121"}};

  std::unique_ptr<sim::Client> connect() {
    auto client = std::make_unique<sim::Client>(w.world, fmt::format("monitor{}", ++clients));
    client->connect(w.node, 9121);
    EXPECT_TRUE(client->wait_connected());
    return client;
  }
  std::string ask(sim::Client& client) {
    client.send(kAsk);
    return w.receive(client);
  }
  int clients = 0;
};

TEST_F(StatusPagesTest, serve_one_client_as_long_as_it_asks) {
  const auto client = connect();
  for (int i = 0; i < 5; ++i) {
    const std::string answer = ask(*client);
    EXPECT_TRUE(answer.starts_with("HTTP/1.1 200 OK\r\n") && answer.ends_with("\r\n\r\nOK\n"));
    w.world.run_for(4min);
  }
  w.world.run_for(70s);
  EXPECT_FALSE(client->is_connected());
}

TEST_F(StatusPagesTest, give_a_request_ten_seconds_however_slowly_it_comes) {
  const auto client = connect();
  for (int i = 0; i < 9; ++i) {
    client->send(kAsk.substr(static_cast<std::size_t>(i), 1));
    w.world.run_for(1s);
  }
  EXPECT_TRUE(client->is_connected());
  client->send(kAsk.substr(9, 1));
  w.world.run_for(2s);
  EXPECT_FALSE(client->is_connected());
  EXPECT_EQ(client->take(), "");
}

TEST_F(StatusPagesTest, drop_the_connection_that_was_unused_for_longest) {
  std::vector<std::unique_ptr<sim::Client>> all;
  for (std::size_t i = 0; i < http::Server::kConnectionsMax; ++i) all.push_back(connect());
  EXPECT_NE(ask(*all[0]), "");
  const auto late = connect();
  EXPECT_NE(ask(*late), "");
  EXPECT_TRUE(all[0]->is_connected());
  EXPECT_FALSE(all[1]->is_connected());
  EXPECT_TRUE(all[2]->is_connected());
}

TEST_F(StatusPagesTest, are_refused_to_others_in_protected_mode) {
  EXPECT_EQ(w.send(w.client(), "CONFIG SET protected-mode yes"), "+OK\r\n");
  EXPECT_TRUE(ask(*connect()).starts_with("HTTP/1.1 403 Forbidden\r\n"));
}

}  // namespace
}  // namespace banyan::node

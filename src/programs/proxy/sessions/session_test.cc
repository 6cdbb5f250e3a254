// Tests of the proxy's sessions, in the simulated network, with servers that answer when the test
// says so.
#include "programs/proxy/sessions/session.h"

#include <gtest/gtest.h>

#include <list>

#include "programs/proxy/sessions/proxy.h"
#include "sim/kernel/client.h"
#include "sim/kernel/test_nodes.h"

namespace banyan::proxy {
namespace {

constexpr std::uint16_t kPort = 7000;

struct TestServer final : sim::Node {
  explicit TestServer(Env& env) {
    auto listening = env.main_loop().listen({.host = "*", .port = 6379, .path = {}}, {},
                                            [this, &env](std::unique_ptr<Stream> stream) {
                                              sim::Wire& wire = wires.emplace_back();
                                              wire.stream = std::move(stream);
                                              wire.stream->attach(env.main_loop(), wire);
                                            });
    listener = *std::move(listening);
  }
  // On the connection that came `number`-th.
  void say(std::size_t number, Bytes text) {
    EXPECT_EQ(
        std::next(wires.begin(), static_cast<std::ptrdiff_t>(number))->stream->write(text).count,
        text.size());
  }
  std::string heard(std::size_t number) {
    return std::exchange(std::next(wires.begin(), static_cast<std::ptrdiff_t>(number))->received,
                         {});
  }

  std::unique_ptr<Listener> listener;
  std::list<sim::Wire> wires;
};

struct TestProxy final : sim::Node {
  TestProxy(Env& env, Settings settings) : proxy(env, std::move(settings)) {
    EXPECT_TRUE(proxy.start());
  }
  Proxy proxy;
};

struct SessionTest : testing::Test {
  SessionTest() {
    Pool pool;
    pool.listen = {.host = "*", .port = kPort, .path = {}};
    pool.timeout = 1s;
    topology::Members members;
    for (const sim::NodeId server : servers) {
      pool.servers.origins.push_back(
          {.servers = {{.host = sim::ip_of(server), .port = 6379, .path = {}}}});
      members.push_back({.name = std::to_string(members.size())});
    }
    pool.servers.placement = std::make_shared<const topology::Placement>(
        topology::Placement::modula(topology::Hash::crc16, members));
    proxy_id = world.add_node("proxy", [pool](Env& env) {
      return std::make_unique<TestProxy>(env, Settings{.pools = {pool}, .workers = 1});
    });
    world.run_for(10ms);
    client.connect(proxy_id, kPort);
    EXPECT_TRUE(client.wait_connected());
    // Two keys, one on each server.
    const auto& placement = *pool.servers.placement;
    for (char key = 'a'; key <= 'z'; ++key)
      keys.at(placement.member_of(Bytes(&key, 1))) = std::string(1, key);
  }

  TestServer& server(std::size_t number) {
    return *static_cast<TestServer*>(world.find_node(servers.at(number)));
  }
  std::string ask(Bytes text) {
    client.send(text);
    world.run_for(20ms);
    return client.take();
  }
  std::string parsed(std::size_t number, Bytes text) {
    server(number).say(0, text);
    world.run_for(20ms);
    return client.take();
  }

  sim::World world{1};
  std::array<sim::NodeId, 2> servers = {
      world.add_node("first", [](Env& env) { return std::make_unique<TestServer>(env); }),
      world.add_node("second", [](Env& env) { return std::make_unique<TestServer>(env); })};
  sim::NodeId proxy_id{};
  sim::Client client{world, "client"};
  std::array<std::string, 2> keys;
};

TEST_F(SessionTest, replies_leave_in_the_order_of_the_requests) {
  EXPECT_EQ(ask("GET " + keys[0] + "\r\nGET " + keys[1] + "\r\nPING\r\n"), "");
  EXPECT_EQ(parsed(1, "$6\r\nsecond\r\n"), "");
  EXPECT_EQ(parsed(0, "$5\r\nfirst\r\n"), "$5\r\nfirst\r\n$6\r\nsecond\r\n+PONG\r\n");
}

TEST_F(SessionTest, a_late_reply_is_dropped_and_shifts_nothing) {
  EXPECT_EQ(ask("GET " + keys[0] + "\r\n"), "");
  world.run_for(1s);
  EXPECT_TRUE(client.take().starts_with("-UNCERTAIN no reply from ")) << client.received();
  ask("GET " + keys[0] + "\r\n");
  EXPECT_EQ(parsed(0, "$4\r\nlate\r\n"), "");
  EXPECT_EQ(parsed(0, "$3\r\nnew\r\n"), "$3\r\nnew\r\n");
}

TEST_F(SessionTest, mget_gathers_in_the_order_of_its_keys) {
  ask("MGET " + keys[1] + " " + keys[0] + " " + keys[1] + "\r\n");
  parsed(0, "*1\r\n$1\r\n0\r\n");
  EXPECT_EQ(parsed(1, "*2\r\n$1\r\n1\r\n$-1\r\n"), "*3\r\n$1\r\n1\r\n$1\r\n0\r\n$-1\r\n");
}

TEST_F(SessionTest, a_transaction_leaves_in_one_piece) {
  EXPECT_EQ(ask("MULTI\r\nINCR " + keys[0] + "\r\n"), "+OK\r\n+QUEUED\r\n");
  EXPECT_TRUE(server(0).wires.empty());
  ask("EXEC\r\n");
  EXPECT_EQ(server(0).heard(0), "*1\r\n$5\r\nMULTI\r\n*2\r\n$4\r\nINCR\r\n$1\r\n" + keys[0] +
                                    "\r\n*1\r\n$4\r\nEXEC\r\n");
  EXPECT_EQ(parsed(0, "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n"), "*1\r\n:1\r\n");
}

TEST_F(SessionTest, what_waits_at_a_server_holds_up_nobody_else) {
  ask("BLPOP " + keys[0] + " 0\r\nGET " + keys[0] + "\r\n");
  sim::Client other(world, "other");
  other.connect(proxy_id, kPort);
  ASSERT_TRUE(other.wait_connected());
  other.send("GET " + keys[0] + "\r\n");
  world.run_for(20ms);
  ASSERT_EQ(server(0).wires.size(), 2U);
  server(0).say(1, "$1\r\nx\r\n");
  EXPECT_EQ(other.wait_line(), "$1");
  const std::string heard = server(0).heard(0);
  EXPECT_TRUE(
      heard.starts_with("*2\r\n$6\r\nCLIENT\r\n$2\r\nID\r\n*4\r\n$6\r\nCLIENT\r\n$7\r\nRECEIPT"))
      << heard;
  EXPECT_TRUE(heard.ends_with("*3\r\n$5\r\nBLPOP\r\n$1\r\n" + keys[0] + "\r\n$1\r\n0\r\n"))
      << heard;
}

TEST_F(SessionTest, wrong_requests_get_the_words_of_redis) {
  EXPECT_EQ(ask("SELECT\r\n"), "-ERR wrong number of arguments for 'select' command\r\n");
  EXPECT_EQ(ask("EXEC\r\n"), "-ERR EXEC without MULTI\r\n");
  EXPECT_TRUE(ask("SUNION " + keys[0] + " " + keys[1] + "\r\n").starts_with("-CROSSSLOT "));
  EXPECT_EQ(ask("*1\r\nx\r\n"), "-ERR Protocol error: expected '$', got 'x'\r\n");
  EXPECT_EQ(client.state(), sim::Client::State::closed);
}

TEST_F(SessionTest, other_servers_get_what_follows_the_replies_of_those_before) {
  Pool pool;
  pool.listen = {.host = "*", .port = kPort, .path = {}};
  pool.servers.origins = {
      {.servers = {{.host = sim::ip_of(servers[1]), .port = 6379, .path = {}}}}};
  ask("GET " + keys[0] + "\r\n");
  auto& proxy = static_cast<TestProxy*>(world.find_node(proxy_id))->proxy;
  EXPECT_TRUE(proxy.change({.pools = {pool}}));
  world.run_for(20ms);
  EXPECT_EQ(server(1).heard(0), "*1\r\n$4\r\nPING\r\n");
  EXPECT_EQ(parsed(1, "+PONG\r\n"), "");
  EXPECT_EQ(ask("GET " + keys[0] + "\r\n"), "");
  EXPECT_EQ(server(1).heard(0), "");
  EXPECT_EQ(parsed(0, "$3\r\nold\r\n"), "$3\r\nold\r\n");
  EXPECT_EQ(server(1).heard(0), "*2\r\n$3\r\nGET\r\n$1\r\n" + keys[0] + "\r\n");
  EXPECT_EQ(parsed(1, "$3\r\nnew\r\n"), "$3\r\nnew\r\n");
  // And nothing more is owed to the one that has gone.
  world.run_for(3s);
  EXPECT_TRUE(server(0).wires.front().is_closed);
}

}  // namespace
}  // namespace banyan::proxy

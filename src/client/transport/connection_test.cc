// Tests of the client connection, against a server that sends what the test says, in the simulated
// network.
#include "client/transport/connection.h"

#include <gtest/gtest.h>

#include "sim/kernel/test_nodes.h"

namespace banyan::client {
namespace {

using resp::Value;

struct TestServer final : sim::Node {
  explicit TestServer(Env& env) {
    auto listening = env.main_loop().listen({.host = "*", .port = 6379, .path = {}}, {},
                                            [this, &env](std::unique_ptr<Stream> stream) {
                                              wire.stream = std::move(stream);
                                              wire.stream->attach(env.main_loop(), wire);
                                            });
    listener = *std::move(listening);
  }
  void say(Bytes text) { EXPECT_EQ(wire.stream->write(text).count, text.size()); }

  std::unique_ptr<Listener> listener;
  sim::Wire wire;
};

struct TestProgram final : sim::Node, ConnectionHandler {
  explicit TestProgram(Env& env) : loop(env.main_loop()) {}

  void connect(sim::NodeId to, const ConnectionSettings& settings = {}) {
    connection = std::make_unique<Connection>(
        loop, Address{.host = sim::ip_of(to), .port = 6379, .path = {}}, *this, settings);
  }
  Connection::OnReply note(std::string name) {
    return [this, name = std::move(name)](const Value& value) {
      events.push_back(name + " " + to_text(value));
    };
  }
  void on_connected() override { events.emplace_back("connected"); }
  void on_failed(const Error& cause) override { events.push_back("failed: " + cause.describe()); }
  void on_closed(const Error& cause) override {
    events.push_back("closed: " + cause.describe());
    if (ends_when_closed) connection.reset();
  }
  void on_push(const Value& value) override { events.push_back("push " + to_text(value)); }

  Loop& loop;
  std::unique_ptr<Connection> connection;
  std::vector<std::string> events;
  bool ends_when_closed = false;
};

struct ConnectionTest : testing::Test {
  using Events = std::vector<std::string>;

  ConnectionTest() { world.run_for(10ms); }
  TestServer& server() { return *static_cast<TestServer*>(world.find_node(server_id)); }
  TestProgram& program() { return *static_cast<TestProgram*>(world.find_node(program_id)); }
  Connection& connection() { return *program().connection; }
  void connect(const ConnectionSettings& settings = {}) {
    program().connect(server_id, settings);
    world.run_for(10ms);
    ASSERT_EQ(take(), Events{"connected"});
  }
  Events take() {
    world.run_for(100ms);
    return std::exchange(program().events, {});
  }

  sim::World world{1};
  sim::NodeId server_id =
      world.add_node("server", [](Env& env) { return std::make_unique<TestServer>(env); });
  sim::NodeId program_id =
      world.add_node("program", [](Env& env) { return std::make_unique<TestProgram>(env); });
};

TEST_F(ConnectionTest, each_request_gets_its_reply_in_order) {
  connect();
  connection().send({"GET", "a"}, program().note("a"));
  connection().send({"GET", "b"}, program().note("b"));
  EXPECT_TRUE(take().empty());
  EXPECT_EQ(server().wire.received, "") << "nothing leaves before flush()";
  connection().flush();
  world.run_for(10ms);
  EXPECT_EQ(server().wire.received, "*2\r\n$3\r\nGET\r\n$1\r\na\r\n*2\r\n$3\r\nGET\r\n$1\r\nb\r\n");
  EXPECT_EQ(connection().awaited(), 2U);
  server().say("$1\r\n1\r\n-ERR n");
  EXPECT_EQ(take(), Events{"a \"1\""});
  server().say("o\r\n");
  EXPECT_EQ(take(), Events{"b -ERR no"});
  EXPECT_EQ(connection().awaited(), 0U);
}

TEST_F(ConnectionTest, requests_made_while_connecting_are_sent_first) {
  program().connect(server_id);
  connection().send({"PING"}, program().note("ping"));
  connection().flush();
  EXPECT_EQ(take(), Events{"connected"});
  server().say("+PONG\r\n");
  EXPECT_EQ(take(), Events{"ping +PONG"});
}

TEST_F(ConnectionTest, pushes_are_no_replies) {
  connect();
  connection().send({"GET", "a"}, program().note("a"));
  server().say(">2\r\n+invalidate\r\n+a\r\n+1\r\n");
  server().say("*3\r\n+message\r\n+channel\r\n+hello\r\n");
  EXPECT_EQ(take(), (Events{"push 1> +invalidate\n2> +a", "a +1",
                            "push 1) +message\n2) +channel\n3) +hello"}));
}

TEST_F(ConnectionTest, encoded_commands_have_as_many_replies_as_the_caller_says) {
  connect();
  connection().send_encoded("SUBSCRIBE x\r\n", 0, nullptr);
  connection().send_encoded("PING\r\nPING\r\n", 2, program().note("one of two"));
  connection().send({"PING"}, program().note("last"));
  server().say("+1\r\n+2\r\n+3\r\n");
  EXPECT_EQ(take(), (Events{"one of two +1", "one of two +2", "last +3"}));
}

struct TestRequest final : RawRequest {
  void on_replies(Bytes bytes) override { replies.emplace_back(bytes); }
  std::vector<std::string> replies;
};

TEST_F(ConnectionTest, raw_requests_get_the_bytes_of_all_their_replies_at_once) {
  connect();
  TestRequest two, one;
  connection().send_raw("PING\r\nPING\r\n", 2, two);
  connection().send({"GET", "a"}, program().note("a"));
  connection().send_raw("PING\r\n", 1, one);
  server().say("*2\r\n$1\r\nx\r\n:");
  EXPECT_TRUE(take().empty());
  server().say("1\r\n>2\r\n+invalidate\r\n+k\r\n-ER");
  EXPECT_EQ(take(), Events{"push 1> +invalidate\n2> +k"});
  EXPECT_TRUE(two.replies.empty());
  EXPECT_EQ(connection().awaited(), 3U);
  server().say("R no\r\n+value\r\n$-1\r\n");
  EXPECT_EQ(take(), Events{"a +value"});
  EXPECT_EQ(two.replies, std::vector<std::string>{"*2\r\n$1\r\nx\r\n:1\r\n-ERR no\r\n"});
  EXPECT_EQ(one.replies, std::vector<std::string>{"$-1\r\n"});
  EXPECT_EQ(connection().awaited(), 0U);
}

TEST_F(ConnectionTest, a_reply_beyond_the_bound_is_skipped_and_holds_no_memory) {
  connect({.bound = {.bytes = 100, .error = "-TOO large\r\n"}});
  TestRequest two, one, last;
  connection().send_raw("GET a\r\nLRANGE b\r\n", 2, two);
  connection().send_raw("GET c\r\n", 1, one);
  connection().send_raw("GET d\r\n", 1, last);
  const std::string text(1000, 'x');
  const std::string replies =
      "+a\r\n*3\r\n:1\r\n$1000\r\n" + text + "\r\n$-1\r\n$1000\r\n" + text + "\r\n+d\r\n";
  for (std::size_t at = 0; at < replies.size(); at += 7) {
    server().say(Bytes(replies).substr(at, 7));
    world.run_for(10ms);
  }
  EXPECT_EQ(two.replies, std::vector<std::string>{"+a\r\n-TOO large\r\n"});
  EXPECT_EQ(one.replies, std::vector<std::string>{"-TOO large\r\n"});
  EXPECT_EQ(last.replies, std::vector<std::string>{"+d\r\n"});
  EXPECT_EQ(connection().awaited(), 0U);
}

TEST_F(ConnectionTest, tells_which_raw_requests_were_sent_when_it_ends) {
  world.faults().socket_buffer_bytes = 1000;
  connect();
  TestRequest answered, sent, half, unsent;
  connection().send_raw("A", 1, answered);
  connection().send_raw("B", 1, sent);
  connection().send_raw(std::string(100'000, 'C'), 1, half);
  connection().send_raw("D", 1, unsent);
  server().wire.reads_by_itself = false;
  connection().flush();
  server().say("+1\r\n");
  world.run_for(100ms);
  server().wire.stream.reset();
  world.run_for(100ms);
  const std::vector<Connection::Unanswered> left = connection().take_unanswered();
  ASSERT_EQ(left.size(), 3U);
  EXPECT_TRUE(left[0].request == &sent && left[0].was_sent);
  EXPECT_TRUE(left[1].request == &half && !left[1].was_sent);
  EXPECT_TRUE(left[2].request == &unsent && !left[2].was_sent);
  EXPECT_EQ(answered.replies.size(), 1U);
}

TEST_F(ConnectionTest, half_of_several_commands_may_have_run) {
  world.faults().socket_buffer_bytes = 1000;
  connect();
  TestRequest both;
  connection().send_raw("A" + std::string(100'000, 'B'), 2, both);
  server().wire.reads_by_itself = false;
  connection().flush();
  world.run_for(100ms);
  server().wire.stream.reset();
  world.run_for(100ms);
  const std::vector<Connection::Unanswered> left = connection().take_unanswered();
  ASSERT_EQ(left.size(), 1U);
  EXPECT_TRUE(left[0].was_sent);
}

TEST_F(ConnectionTest, a_refused_connection_has_failed) {
  world.crash(server_id, sim::CrashKind::kill);
  world.run_for(1ms);
  program().connect(server_id);
  EXPECT_EQ(take(), Events{"failed: Connection refused"});
  connection().send({"PING"}, program().note("ping"));
  connection().flush();
  EXPECT_TRUE(take().empty());
}

TEST_F(ConnectionTest, a_closed_connection_reports_the_cause_and_nothing_more) {
  connect();
  connection().send({"GET", "a"}, program().note("a"));
  server().wire.stream.reset();
  EXPECT_EQ(take(), Events{"closed: Server closed the connection"});
  EXPECT_FALSE(connection().is_open());
}

TEST_F(ConnectionTest, a_reply_beyond_the_limits_closes_the_connection) {
  program().ends_when_closed = true;
  connect({.replies = {.bulk_max = 5}});
  connection().send({"GET", "a"}, program().note("a"));
  server().say("$5\r\nhello\r\n$6\r\n");
  EXPECT_EQ(take(), (Events{"a \"hello\"", "closed: reply: invalid bulk length"}));
  EXPECT_EQ(program().connection, nullptr);
}

TEST_F(ConnectionTest, a_callback_may_destroy_the_connection) {
  connect();
  connection().send_encoded("PING\r\nPING\r\n", 2,
                            [this, note = program().note("ping")](Value value) mutable {
                              program().connection.reset();
                              note(std::move(value));
                            });
  server().say("+1\r\n+2\r\n");
  EXPECT_EQ(take(), Events{"ping +1"});
}

TEST_F(ConnectionTest, large_commands_arrive_whole_over_a_slow_connection) {
  world.faults().socket_buffer_bytes = 1000;
  connect();
  const std::string large = sim::numbered_bytes(300'000);
  std::string expected;
  for (int i = 0; i < 3; ++i) {
    connection().send_encoded(std::string(large), 1, program().note("large"));
    connection().send_encoded("small", 0, nullptr);
    expected += large + "small";
  }
  connection().flush();
  EXPECT_GT(connection().unsent(), 0U);
  ASSERT_TRUE(world.run_until([&] { return connection().unsent() == 0; }, 60s));
  world.run_for(100ms);
  EXPECT_EQ(connection().bytes_sent(), expected.size());
  EXPECT_TRUE(server().wire.received == expected);
}

}  // namespace
}  // namespace banyan::client

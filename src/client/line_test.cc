// Tests of ServerLine, against a simulated server that sends what the test says.
#include "client/line.h"

#include <gtest/gtest.h>

#include "sim/kernel/test_nodes.h"

namespace banyan::client {
namespace {

struct ScriptedServer final : sim::Node {
  explicit ScriptedServer(Env& env) {
    listener = *env.main_loop().listen({.host = "*", .port = 6379, .path = {}}, {},
                                       [this, &env](std::unique_ptr<Stream> stream) {
                                         sim::Wire& wire = wires.emplace_back();
                                         wire.stream = std::move(stream);
                                         wire.stream->attach(env.main_loop(), wire);
                                       });
  }
  void say(Bytes text) { EXPECT_EQ(wires.back().stream->write(text).count, text.size()); }

  std::unique_ptr<Listener> listener;
  std::list<sim::Wire> wires;
};

struct AskingTool final : sim::Node {
  explicit AskingTool(Env& env) : line(env.main_loop(), {}, 1s) {}
  ServerLine line;
};

struct ServerLineTest : testing::Test {
  ServerLineTest() { world.run_for(10ms); }
  ScriptedServer& server() { return *static_cast<ScriptedServer*>(world.find_node(server_id)); }
  ServerLine& line() { return static_cast<AskingTool*>(world.find_node(tool_id))->line; }
  Address address() const { return {.host = sim::ip_of(server_id), .port = 6379, .path = {}}; }
  OnReplies note() {
    return [this](const Result<Replies>& replies) {
      if (!replies) outcome += replies.error().describe();
      for (const resp::Value& reply : replies.value_or(Replies())) outcome += reply.text + ";";
    };
  }
  std::string after(Duration time) {
    world.run_for(time);
    return std::exchange(outcome, {});
  }

  std::string outcome;
  sim::World world{1};
  sim::NodeId server_id =
      world.add_node("server", [](Env& env) { return std::make_unique<ScriptedServer>(env); });
  sim::NodeId tool_id =
      world.add_node("tool", [](Env& env) { return std::make_unique<AskingTool>(env); });
};

TEST_F(ServerLineTest, waits_while_the_replies_make_progress_and_closes_a_silent_connection) {
  line().ask(address(), Questions().add({"PING"}).add({"NOTHING"}), note());
  for (const Bytes part : {"+PO", "NG\r\n", "-ERR unknown\r\n"}) {
    EXPECT_EQ(after(700ms), "");
    server().say(part);
  }
  EXPECT_EQ(after(100ms), "PONG;ERR unknown;");
  line().ask(address(), Questions().add({"PING"}), note());
  EXPECT_EQ(after(1500ms), address().to_string() + ": no reply in time");
  EXPECT_FALSE(line().has_connection());
  EXPECT_EQ(server().wires.size(), 1U);
}

TEST_F(ServerLineTest, keeps_its_connection_after_a_timeout_and_drops_the_late_reply) {
  line().ask_within(1s, address(), Questions().add({"ECHO", "first"}), note());
  EXPECT_EQ(after(700ms), "");
  server().say("+fir");
  EXPECT_EQ(after(400ms), address().to_string() + ": no reply in time");
  line().ask_within(1s, address(), Questions().add({"ECHO", "second"}), note());
  EXPECT_EQ(after(100ms), "");
  server().say("st\r\n+second\r\n");
  EXPECT_EQ(after(100ms), "second;");
  EXPECT_EQ(server().wires.size(), 1U);
}

TEST_F(ServerLineTest, reports_a_lost_connection_at_once_and_connects_again) {
  line().ask_within(1s, address(), Questions().add({"PING"}), note());
  EXPECT_EQ(after(100ms), "");
  server().wires.clear();
  EXPECT_TRUE(after(100ms).starts_with(address().to_string() + ": "));
  line().ask_within(1s, address(), Questions().add({"PING"}), note());
  EXPECT_EQ(after(100ms), "");
  server().say("+PONG\r\n");
  EXPECT_EQ(after(2s), "PONG;");
}

}  // namespace
}  // namespace banyan::client

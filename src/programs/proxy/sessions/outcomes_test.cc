// What a client is told for each error of a server, in each state of each kind of request.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <deque>
#include <list>

#include "programs/proxy/sessions/proxy.h"
#include "resp/request_parser.h"
#include "sim/kernel/client.h"
#include "sim/kernel/test_nodes.h"

namespace banyan::proxy {
namespace {

// What a server can do with an attempt, besides replying with an error.
constexpr Bytes kCloses = "(closes)", kIsSilent = "(is silent)", kGoesAway = "(goes away)",
                kSucceeds = "(succeeds)";
constexpr Bytes kUnconfirmed =
    "UNCERTAIN No majority of the voters has confirmed this command in time.";
constexpr Bytes kLoading = "LOADING Redis is loading the dataset in memory";
constexpr Bytes kNoReplicas = "NOREPLICAS Not enough good replicas to write.";
constexpr Bytes kNoMemory = "OOM command not allowed when used memory > 'maxmemory'.";
constexpr Bytes kFull = "ERR max number of clients reached";

constexpr Bytes kRefusals[] = {
    kLoading,
    kNoReplicas,
    kNoMemory,
    kFull,
    "ASK 1 10.0.0.9:6379",
    "BEHIND 10.0.0.9:6379 is the primary; this replica lags by more than replica-max-lag",
    "BUSY Redis is busy running a script.",
    "CLUSTERDOWN The cluster is down",
    "CROSSSLOT Keys in request don't hash to the same slot",
    "DENIED Redis is running in protected mode",
    "ERR no such key",
    "HOMESITE k is written at paris",
    "LOADING This primary does not know yet whether it still leads.",
    "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
    "MISCONF Errors writing to the AOF file: No space left on device",
    "MOVED 1 10.0.0.9:6379",
    "NOAUTH Authentication required.",
    "NOPERM User app has no permissions to access the 'k' key",
    "NOREPLICAS No majority of the Sentinels says that this primary still leads.",
    "NOREPLICAS Not enough good replicas to write: none is within primary-max-lag.",
    "NOSCRIPT No matching script. Please use EVAL.",
    "READONLY You can't write against a read only replica.",
    "REDIRECT 10.0.0.9:6379",
    "SITELAG Another site exceeds active-max-lag",
    "STALE A replica holds newer data than this primary",
    "TRYAGAIN Multiple keys request during rehashing of slot",
    "UNBLOCKED force unblock from blocking operation",
    "NOVEL An error of a later version"};

// Treats each attempt of a request as its next act says, and repeats the last act for good.
struct ScriptedServer final : sim::Node {
  explicit ScriptedServer(Env& env) {
    listener = *env.main_loop().listen({.host = "*", .port = 6379, .path = {}}, {},
                                       [this, &env](std::unique_ptr<Stream> stream) {
                                         sim::Wire& wire = wires.emplace_back();
                                         wire.stream = std::move(stream);
                                         wire.stream->attach(env.main_loop(), wire);
                                       });
  }

  void serve() {
    for (sim::Wire& wire : wires) {
      resp::RequestParser parser;
      std::vector<Bytes> words;
      while (wire.stream && parser.parse(wire.received, {.authenticated = true}, words) ==
                                resp::RequestParser::Outcome::command) {
        answer(wire, words);
        wire.received.erase(0, parser.consumed());
        words.clear();
      }
    }
  }

  void answer(sim::Wire& wire, const std::vector<Bytes>& words) {
    if (words[0] == "CLIENT" && words[1] == "RECEIPT")
      receipts.push_back(fmt::format("{} {}", words[2], words[3]));
    if (words[0] == "CLIENT" || words[0] == "SCRIPT" || words[0] == "MULTI" || words[0] == "DECR") {
      (void)wire.stream->write("+OK\r\n");
      return;
    }
    const Bytes act = acts.front();
    if (acts.size() > 1) acts.pop_front();
    may_have_run |= act.starts_with('(') || act == kUnconfirmed;
    if (act == kGoesAway) listener.reset();
    if (act == kCloses || act == kGoesAway) wire.stream.reset();
    if (act == kSucceeds) (void)wire.stream->write(":1\r\n");
    if (act.starts_with('(')) return;
    const Bytes before = words[0] == "EXEC" && act != kUnconfirmed
                             ? "EXECABORT Transaction discarded because of: "
                             : "";
    (void)wire.stream->write(fmt::format("-{}{}\r\n", before, act));
  }

  std::deque<Bytes> acts;
  bool may_have_run = false;
  std::vector<std::string> receipts;  // the caller and the number of each CLIENT RECEIPT
  std::unique_ptr<Listener> listener;
  std::list<sim::Wire> wires;
};

struct ProxyNode final : sim::Node {
  ProxyNode(Env& env, Settings settings) : proxy(env, std::move(settings)) {
    EXPECT_TRUE(proxy.start());
  }
  Proxy proxy;
};

struct Trial {
  explicit Trial(bool repeats_writes, bool has_outcome_codes = true, std::size_t reply_max = 0) {
    Pool pool;
    pool.listen = {.host = "*", .port = 7000, .path = {}};
    pool.timeout = 300ms;
    pool.has_outcome_codes = has_outcome_codes;
    pool.servers.repeats_writes = repeats_writes;
    pool.servers.origins = {
        {.servers = {{.host = sim::ip_of(server_id), .port = 6379, .path = {}}}}};
    const sim::NodeId proxy = world.add_node("proxy", [pool, reply_max](Env& env) {
      return std::make_unique<ProxyNode>(
          env, Settings{.pools = {pool}, .operation = {.reply_max = reply_max}});
    });
    world.run_for(10ms);
    client.connect(proxy, 7000);
    EXPECT_TRUE(client.wait_connected());
  }

  ScriptedServer& server() { return *static_cast<ScriptedServer*>(world.find_node(server_id)); }
  // Returns the first line of the reply to the last of the commands, or "" if none comes.
  std::string ask(Bytes commands, std::deque<Bytes> acts) {
    server().acts = std::move(acts);
    client.send(commands);
    auto missing = std::ranges::count(commands, '\n');
    for (int step = 0; step < 500; ++step) {
      world.run_for(5ms);
      server().serve();
      while (const std::optional<std::string> line = client.take_line())
        if (--missing == 0) return *line;
    }
    return "";
  }

  sim::World world{1};
  sim::NodeId server_id =
      world.add_node("server", [](Env& env) { return std::make_unique<ScriptedServer>(env); });
  sim::Client client{world, "client"};
};

constexpr Bytes kWrite = "INCR k\r\n", kRead = "GET k\r\n", kPop = "BLPOP k 1\r\n",
                kScript = "EVAL x 1 k\r\n", kTransaction = "MULTI\r\nDECR k\r\nEXEC\r\n";

void check_outcome(Bytes request, bool repeats_writes, const std::deque<Bytes>& acts) {
  Trial trial(repeats_writes);
  const std::string reply = trial.ask(request, acts);
  std::string story = fmt::format("{}repeats writes: {}\n", request, repeats_writes);
  for (const Bytes act : acts) story += fmt::format("server: {}\n", act);
  SCOPED_TRACE(story + "client: " + reply);
  if (request == kPop && acts.back() == kIsSilent) return;  // it waits for the server
  if (request == kPop && reply == "*-1") {
    // Nothing seems to have been taken, so the next command must ask for what may have been.
    if (!trial.server().may_have_run || acts.back() == kGoesAway) return;
    EXPECT_EQ(trial.ask(request, {kSucceeds}), ":1");
    EXPECT_EQ(trial.server().receipts.back(), trial.server().receipts.front());
    return;
  }
  const bool is_uncertain = reply.starts_with("-UNCERTAIN ");
  if (!trial.server().may_have_run) {
    EXPECT_FALSE(is_uncertain);
  } else if (request != kRead) {
    EXPECT_TRUE(is_uncertain);
  }
  const bool is_of_server = acts.back() != kFull && reply.ends_with(acts.back()) &&
                            (reply.substr(1) == acts.back() || reply.starts_with("-EXECABORT "));
  EXPECT_TRUE(is_uncertain || is_of_server || reply.starts_with("-TRYAGAIN ") ||
              reply.starts_with("-EXECABORT "));
}

TEST(ProxyOutcomes, say_whether_a_request_may_have_run) {
  std::vector<Bytes> last_acts(std::begin(kRefusals), std::end(kRefusals));
  last_acts.insert(last_acts.end(), {kUnconfirmed, kCloses, kIsSilent, kGoesAway});
  const std::deque<Bytes> histories[] = {
      {}, {kLoading}, {kCloses}, {kUnconfirmed}, {kCloses, kLoading}, {kUnconfirmed, kNoReplicas}};
  for (const Bytes request : {kWrite, kRead, kPop, kScript, kTransaction})
    for (const bool repeats_writes : {false, true})
      for (const std::deque<Bytes>& history : histories)
        for (const Bytes act : last_acts) {
          // A read that is refused for lack of replicas has its reply at that point.
          if (request == kRead && history.size() == 2 && history.back() == kNoReplicas) continue;
          std::deque<Bytes> acts = history;
          acts.push_back(act);
          check_outcome(request, repeats_writes, acts);
        }
}

TEST(ProxyOutcomes, a_request_in_doubt_waits_for_the_replicas) {
  for (const Bytes request : {kWrite, kPop})
    for (const Bytes first : {kCloses, kUnconfirmed})
      EXPECT_EQ(Trial(true).ask(request, {first, kNoReplicas, kNoReplicas, kSucceeds}), ":1");
  EXPECT_EQ(Trial(true).ask(kWrite, {kNoReplicas, kSucceeds}), fmt::format("-{}", kNoReplicas));
}

TEST(ProxyOutcomes, an_error_about_the_data_reaches_the_application) {
  EXPECT_EQ(Trial(false).ask(kPop, {kCloses, "NOGROUP No such key"}), "-NOGROUP No such key");
  EXPECT_EQ(Trial(true).ask(kWrite, {kCloses, "WRONGTYPE Operation"}), "-WRONGTYPE Operation");
}

TEST(ProxyOutcomes, a_receipt_stays_open_through_refusals_and_other_commands) {
  Trial trial(false);
  const std::vector<std::string>& receipts = trial.server().receipts;
  const auto caller_of = [](const std::string& receipt) {
    return receipt.substr(0, receipt.find(' '));
  };
  EXPECT_TRUE(trial.ask(kPop, {kUnconfirmed, kNoMemory}).starts_with("-UNCERTAIN "));
  EXPECT_TRUE(trial.ask(kPop, {kNoReplicas}).starts_with("-NOREPLICAS "));
  EXPECT_EQ(trial.ask("BLPOP other 1\r\n", {kSucceeds}), ":1");
  EXPECT_NE(caller_of(receipts.back()), caller_of(receipts.front()));
  EXPECT_EQ(trial.ask(kPop, {kSucceeds}), ":1");
  EXPECT_EQ(receipts.back(), receipts.front());
  EXPECT_EQ(trial.ask(kPop, {kSucceeds}), ":1");
  EXPECT_NE(receipts.back(), receipts.front());
}

TEST(ProxyOutcomes, a_write_whose_reply_is_too_large_is_not_reported_as_refused) {
  Trial trial(false, true, 3);
  EXPECT_TRUE(trial.ask(kRead, {kSucceeds}).starts_with("-LIMIT --max-reply"));
  EXPECT_TRUE(trial.ask(kWrite, {kSucceeds}).starts_with("-UNCERTAIN LIMIT --max-reply"));
}

TEST(ProxyOutcomes, pools_of_twemproxy_keep_their_code) {
  for (const Bytes act : {kCloses, kIsSilent, kGoesAway, kLoading, kFull})
    EXPECT_TRUE(Trial(false, false).ask(kWrite, {act}).starts_with("-ERR ")) << act;
}

}  // namespace
}  // namespace banyan::proxy

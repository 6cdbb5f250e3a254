// Property: whatever its servers answer, the proxy sends one whole reply for each request of a
// client that stays connected, and it serves new clients when the servers behave again. Its replies
// are valid RESP if those of the servers are: it passes numbers and texts on without reading them.
//
// The first byte chooses what stands behind the proxy. The bytes up to the first 0xff are the steps
// of two clients; those behind it decide how the servers answer, request by request.
#include <fmt/core.h>

#include <array>
#include <cstdint>
#include <list>
#include <string>
#include <vector>

#include "base/check.h"
#include "programs/proxy/sessions/proxy.h"
#include "resp/reply_cutter.h"
#include "resp/reply_parser.h"
#include "resp/request_parser.h"
#include "sim/kernel/client.h"
#include "sim/kernel/test_nodes.h"

namespace {

using namespace banyan;  // NOLINT: a program of one file

constexpr std::uint16_t kServerPort = 6379, kProxyPort = 7000;
constexpr Duration kTimeout = 200ms;
constexpr std::size_t kStepsMax = 40, kFaultsMax = 400;

// Each gets one reply. The keys a and b are on different servers.
constexpr auto kRequests = std::to_array<Bytes>({"GET a",
                                                 "GET b",
                                                 "SET a 1",
                                                 "INCR b",
                                                 "MGET a b a",
                                                 "MSET a 1 b 2",
                                                 "DEL a b",
                                                 "EXISTS b a",
                                                 "SCAN 0",
                                                 "SCAN 1",
                                                 "DBSIZE",
                                                 "KEYS *",
                                                 "RANDOMKEY",
                                                 "FLUSHALL",
                                                 "MULTI",
                                                 "EXEC",
                                                 "DISCARD",
                                                 "WATCH a",
                                                 "UNWATCH",
                                                 "BLPOP a 0.1",
                                                 "EVAL return 0",
                                                 "EVALSHA 12 0",
                                                 "HELLO 3",
                                                 "HELLO 2",
                                                 "SELECT 1",
                                                 "AUTH user pw",
                                                 "PING",
                                                 "RESET",
                                                 "PUBLISH c text",
                                                 "PUBSUB NUMSUB c",
                                                 "INFO",
                                                 "COMMAND",
                                                 "SCRIPT LOAD return",
                                                 "SCRIPT EXISTS 12",
                                                 "PUBSUB CHANNELS",
                                                 "FUNCTION LIST",
                                                 "CLIENT TRACKING ON"});
// Only the second client sends these; its replies are not counted.
constexpr auto kSubscriptions =
    std::to_array<Bytes>({"SUBSCRIBE c d", "PSUBSCRIBE c*", "SSUBSCRIBE c", "UNSUBSCRIBE"});

// Valid replies that may not fit the request. {0} is the address of the second server.
constexpr auto kMisfits =
    std::to_array<Bytes>({"",
                          "+OK\r\n",
                          "+QUEUED\r\n",
                          ":-9223372036854775808\r\n",
                          ":9223372036854775807\r\n",
                          "$-1\r\n",
                          "*-1\r\n",
                          "*0\r\n",
                          "_\r\n",
                          "*1\r\n*0\r\n",
                          "*2\r\n$1\r\n7\r\n*1\r\n:1\r\n",
                          "%1\r\n+a\r\n:1\r\n",
                          "+OK\r\n+OK\r\n",
                          "-ERR no\r\n",
                          "-MOVED 15495 {0}:6379\r\n",
                          "-MOVED 99999 :0\r\n",
                          "-ASK 3300 {0}:6379\r\n",
                          "-TRYAGAIN\r\n",
                          "-LOADING\r\n",
                          "-READONLY\r\n",
                          "-NOSCRIPT\r\n",
                          "-CLUSTERDOWN\r\n",
                          "-NOAUTH\r\n",
                          "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nx\r\n",
                          ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\na\r\n",
                          ">0\r\n",
                          "*1\r\n*3\r\n:9\r\n:99999\r\n*2\r\n$0\r\n\r\n:6379\r\n"});

std::string bulk(Bytes text) { return fmt::format("${}\r\n{}\r\n", text.size(), text); }

// What the servers answer: faults as long as there are bytes for them, then as they should.
struct Answers {
  Bytes faults;
  std::array<std::string, 2> hosts;
  bool are_valid = true;  // none has been raw bytes

  std::uint8_t take_byte() {
    if (faults.empty()) return 0;
    const auto byte = static_cast<std::uint8_t>(faults.front());
    faults.remove_prefix(1);
    return byte;
  }

  // nullopt: the server closes the connection.
  std::optional<std::string> to(std::span<const Bytes> words) {
    const std::uint8_t choice = take_byte();
    if (choice < 128) return proper(words);
    if (choice < 192)
      return fmt::format(fmt::runtime(kMisfits[choice % kMisfits.size()]), hosts[1]);
    if (choice < 200) return std::nullopt;
    are_valid = false;
    const Bytes raw = faults.substr(0, take_byte());
    faults.remove_prefix(std::min(raw.size(), faults.size()));
    return std::string(raw);
  }

  std::string proper(std::span<const Bytes> words) const {
    const auto is = [&](Bytes name) { return equals_ignoring_case(words[0], name); };
    const auto range = [&](int first, int last, const std::string& host) {
      return fmt::format("*3\r\n:{}\r\n:{}\r\n*2\r\n{}:6379\r\n", first, last, bulk(host));
    };
    if (is("cluster")) return "*2\r\n" + range(0, 8191, hosts[0]) + range(8192, 16383, hosts[1]);
    if (is("role")) return "*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n";
    if (is("sentinel") && words[1] == "MASTER") return "*2\r\n" + bulk("config-epoch") + bulk("1");
    if (is("sentinel") && words[1] != "REPLICAS") return "*2\r\n" + bulk(hosts[1]) + bulk("6379");
    if (is("sentinel") || is("keys") || is("exec")) return "*0\r\n";
    if (is("get")) return bulk("value");
    if (is("scan")) return "*2\r\n$1\r\n0\r\n*0\r\n";
    if (is("del") || is("exists") || is("dbsize") || is("incr") || is("pttl")) return ":1\r\n";
    std::string all = is("mget") ? fmt::format("*{}\r\n", words.size() - 1) : "";
    const bool subscribes = lower(words[0]).ends_with("subscribe");
    if (!is("mget") && !subscribes) return "+OK\r\n";
    for (const Bytes word : words.subspan(1))
      all += subscribes ? "*3\r\n" + bulk(lower(words[0])) + bulk(word) + ":1\r\n" : bulk(word);
    return all;
  }
};

class Server final : public sim::Node {
 public:
  Server(Env& env, Answers& answers) : answers_(answers) {
    listener_ = *env.main_loop().listen({.host = "*", .port = kServerPort, .path = {}}, {},
                                        [this, &env](std::unique_ptr<Stream> stream) {
                                          sim::Wire& wire = wires_.emplace_back();
                                          wire.stream = std::move(stream);
                                          wire.when_readable = [this, &wire] { answer(wire); };
                                          wire.stream->attach(env.main_loop(), wire);
                                        });
  }
  void close_all() { wires_.clear(); }

 private:
  void answer(sim::Wire& wire) {
    resp::RequestParser parser;
    while (true) {
      std::vector<Bytes> words;
      const auto outcome = parser.parse(wire.received, {}, words);
      CHECK(outcome != resp::RequestParser::Outcome::protocol_error);
      if (outcome != resp::RequestParser::Outcome::command) return;
      CHECK(!words.empty());
      const std::optional<std::string> reply = answers_.to(words);
      if (!reply) return wire.stream.reset();
      if (!reply->empty()) (void)wire.stream->write(*reply);
      wire.received.erase(0, parser.consumed());
    }
  }

  Answers& answers_;
  std::unique_ptr<Listener> listener_;
  std::list<sim::Wire> wires_;
};

proxy::Pool make_pool(std::uint8_t choice, const std::array<std::string, 2>& hosts) {
  proxy::Pool pool{.name = "pool", .listen = {.host = "*", .port = kProxyPort, .path = {}}};
  pool.timeout = kTimeout;
  if ((choice & 4) != 0) pool.hot = {.keys = 4, .bytes = 1024};
  const auto origin = [&](std::size_t server) {
    return client::Origin{.servers = {{.host = hosts[server], .port = kServerPort, .path = {}}}};
  };
  pool.servers.origins = {origin(0)};
  if (choice % 4 == 1) pool.servers.is_cluster = true;
  if (choice % 4 == 2) pool.servers.origins[0].sentinel_group = "group";
  if (choice % 4 == 3) {
    pool.servers.origins.push_back(origin(1));
    pool.servers.placement = std::make_shared<const topology::Placement>(
        topology::Placement::modula(topology::Hash::crc16, {{.name = "0"}, {.name = "1"}}));
  }
  return pool;
}

// Without pushes.
std::size_t count_replies(const sim::Client& client, const Answers& answers) {
  const Bytes received = client.received();
  std::vector<resp::Value> values;
  CHECK(!answers.are_valid || resp::ReplyParser().feed(received, values));
  std::size_t count = 0;
  for (Bytes rest = received; !rest.empty();) {
    const Result<std::size_t> size = resp::ReplyCutter().find_end(rest);
    CHECK(size.has_value());
    if (*size == 0) break;
    if (rest[0] != '>') ++count;
    rest.remove_prefix(*size);
  }
  return count;
}

bool gets_a_value(sim::World& world, sim::NodeId clients, sim::NodeId proxy) {
  sim::Client client(world, clients);
  client.connect(proxy, kProxyPort);
  client.send("GET a\r\n");
  return client.wait_line(2 * kTimeout) == "$5";
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const Bytes input(reinterpret_cast<const char*>(data) + 1, size - 1);
  const Bytes steps = input.substr(0, std::min(input.find('\xff'), kStepsMax));
  Answers answers{.faults = input.substr(steps.size(), kFaultsMax), .hosts = {}};
  (void)answers.take_byte();

  sim::World world(1);
  std::array<sim::NodeId, 2> servers{};
  for (std::size_t i = 0; i < servers.size(); ++i) {
    servers[i] = world.add_node(std::to_string(i),
                                [&](Env& env) { return std::make_unique<Server>(env, answers); });
    answers.hosts[i] = sim::ip_of(servers[i]);
  }
  const sim::NodeId machine = world.add_bystander("proxy"), others = world.add_bystander("clients");
  world.run_for(1ms);
  proxy::Proxy proxy(world.env(machine), {.pools = {make_pool(data[0], answers.hosts)}});
  CHECK(proxy.start().has_value());

  sim::Client counted(world, others), subscriber(world, others);
  counted.connect(machine, kProxyPort);
  subscriber.connect(machine, kProxyPort);
  std::size_t requests = 0;
  for (const char each : steps) {
    const auto step = static_cast<std::uint8_t>(each);
    const std::size_t number = step % 64;
    const bool is_counted = (step & 64) == 0 && number < kRequests.size();
    const Bytes request = number < kRequests.size()
                              ? kRequests[number]
                              : kSubscriptions[number % kSubscriptions.size()];
    (is_counted ? counted : subscriber).send(std::string(request) + "\r\n");
    requests += is_counted ? 1 : 0;
    if ((step & 128) != 0) world.run_for(5ms);
  }
  world.run_for(kTimeout + 50ms);

  answers.faults = {};
  for (const sim::NodeId server : servers)
    static_cast<Server*>(world.find_node(server))->close_all();
  const auto is_answered = [&] {
    return !counted.is_connected() || count_replies(counted, answers) == requests;
  };
  for (std::size_t i = 0; i < 10 * kStepsMax && !is_answered(); ++i) world.run_for(kTimeout);
  CHECK(is_answered());
  (void)count_replies(counted, answers);
  (void)count_replies(subscriber, answers);
  bool serves = false;
  for (int i = 0; i < 100 && !serves; ++i) {
    serves = gets_a_value(world, others, machine);
    if (!serves) world.run_for(kTimeout);
  }
  CHECK(serves);
  // What is under way frees itself when it ends; the sanitizer reports what does not.
  counted.close_with_reset();
  subscriber.close_with_reset();
  world.run_for(static_cast<int>(steps.size() + 1) * kTimeout);
  return 0;
}

#include "sim/worlds/histories/deployment.h"

#include <fmt/format.h>

#include <map>

#include "base/take_until.h"
#include "config/command_line.h"
#include "node/info.h"
#include "resp/request_writer.h"
#include "sim/kernel/client.h"

namespace banyan::sim::histories {
namespace {

constexpr const char* kConfiguration = "/data/server.conf";
constexpr const char* kNodesConf = "/data/nodes.conf";
constexpr const char* kDataSlot = "3300";
constexpr const char* kResidentKey = "{f}";  // its slot never leaves the group
constexpr const char* kEndlessDelayUs = "2000000000";

bool is_error(const resp::Value& reply) { return reply.kind == resp::Value::Kind::error; }

std::string line_with(Bytes text, Bytes part) {
  while (!text.empty())
    if (const Bytes line = take_until(text, '\n'); line.contains(part)) return std::string(line);
  return "";
}

// Replaces each replication id by the number of its first appearance.
std::string number_ids(Bytes text) {
  constexpr std::size_t kIdSize = 40;
  std::map<Bytes, std::size_t> numbers;
  std::string out;
  while (!text.empty()) {
    const std::size_t digits = std::min(text.find_first_not_of("0123456789abcdef"), text.size());
    const Bytes word = text.substr(0, std::max<std::size_t>(digits, 1));
    text.remove_prefix(word.size());
    out += digits == kIdSize
               ? fmt::format("#{}", numbers.emplace(word, numbers.size()).first->second)
               : std::string(word);
  }
  return out;
}

}  // namespace

Deployment::Deployment(const Setup& setup, std::uint64_t seed) : setup_(setup), world_(seed) {
  for (std::size_t server = 0; server < setup.holders(); ++server)
    options(server).has_aof =
        setup.storage == Storage::aof || (setup.storage == Storage::mixed && server == 1);
  for (const char* name : {"a", "b", "c", "x"}) add(name);
  if (mode() == Mode::cluster) add("y");
  client_ = world_.add_bystander("client");
  world_.run_for(10ms);
  if (mode() == Mode::cluster) form_cluster();
  wait_for("a first write", [&] { return primary_of_whole_group() == 0U && write(0, 0); });
  world_.run_for(40s);  // nothing counts as young any more
  for (std::size_t server = 0; server < kServers; ++server) {
    CHECK(!is_error(call(server, {"SAVE"})) && copy_of(server) == 1);
    const Disk& disk = world_.disk(node(server));
    originals_.at(server) = {files(server).contents(), disk.content(kNodesConf).value_or("")};
  }
}

std::string Deployment::configuration(std::size_t number) const {
  std::string text = "port 6379\nbind *\ndir /data\nprotected-mode no\n";
  if (mode() != Mode::cluster && number == kServers)
    return text + fmt::format(
                      "sentinel monitor g {} 6379 1\nsentinel down-after-milliseconds g 3000\n"
                      "sentinel failover-timeout g 20000\n",
                      ip_of(node(0)));
  text += "threads 1\ndatabases 1\nrdbcompression no\nsave 36000 1\nrepl-diskless-sync-delay 0\n";
  // Like a real one, a load takes several turns of the event loop.
  text += "appendfsync always\nloading-process-events-interval-bytes 1024\n";
  if (mode() == Mode::cluster)
    return text + "cluster-enabled yes\ncluster-node-timeout 3000\n" +
           "cluster-allow-replica-migration no\n";
  if (mode() == Mode::leases) text += "primary-lease 1000\n";
  if (mode() == Mode::quorum)
    text += fmt::format("repl-ack-mode quorum\nrepl-voters {}:6379 {}:6379 {}:6379\n",
                        ip_of(node(0)), ip_of(node(1)), ip_of(node(2)));
  return number == 0 ? text : text + fmt::format("replicaof {} 6379\n", ip_of(node(0)));
}

void Deployment::add(const std::string& name) {
  const std::size_t number = world_.nodes().size();
  world_.add_node(name, [this, number](Env& env) -> std::unique_ptr<Node> {
    world_.env(node(number)).do_without_threads();  // so a sequence is the same in every build
    CHECK(env.files().make_directories("/data"));
    if (!env.files().exists(kConfiguration))
      world_.disk(node(number)).put(kConfiguration, configuration(number));
    Words words = {"banyan-server", kConfiguration};
    if (mode() != Mode::cluster && number == kServers) words.emplace_back("--sentinel");
    if (number < setup_.holders())
      words.insert(words.end(),
                   {"--appendonly", options(number).has_aof ? "yes" : "no", "--key-load-delay",
                    options(number).loads_slowly ? kEndlessDelayUs : "0"});
    Result<config::Loaded> loaded =
        config::load(env.files(), config::parse_command_line(words), [] { return ""; });
    CHECK(loaded.has_value());
    auto made = std::make_unique<ServerNode>(env, *std::move(loaded));
    const Result<> started = made->server().start();
    if (!started) fmt::print(stderr, "A server cannot start: {}\n", started.error().describe());
    CHECK(started.has_value());
    return made;
  });
}

void Deployment::form_cluster() {
  (void)ask(node(0), {"CLUSTER", "ADDSLOTSRANGE", "0", "8191"});
  (void)ask(node(kOtherShard), {"CLUSTER", "ADDSLOTSRANGE", "8192", "12000"});
  (void)ask(arbiter(), {"CLUSTER", "ADDSLOTSRANGE", "12001", "16383"});
  for (const NodeId other : {node(1), node(2), node(kOtherShard), arbiter()})
    (void)ask(node(0), {"CLUSTER", "MEET", ip_of(other), "6379"});
  const std::string first = call(0, {"CLUSTER", "MYID"}).text;
  for (const std::size_t replica : {1U, 2U})
    wait_for("a replica",
             [&] { return !is_error(call(replica, {"CLUSTER", "REPLICATE", first})); });
}

void Deployment::wait_for(const char* what, const std::function<bool()>& holds) {
  for (const Instant end = world_.now() + 60s; !holds(); world_.run_for(200ms)) {
    if (world_.now() >= end) fmt::print("{}\nThe deployment lacks {}.\n", world_.logs(), what);
    CHECK(world_.now() < end);
  }
}

resp::Value Deployment::ask(NodeId to, const Words& words) {
  constexpr Duration kReplyMax = 1500ms;
  std::vector<resp::Value> replies;
  if (world_.is_up(to)) {
    Client client(world_, client_);
    client.connect(to, ServerNode::kPort);
    std::string request;
    resp::append_command(request, std::vector<Bytes>(words.begin(), words.end()));
    if (client.wait_connected(kReplyMax)) client.send(request);
    resp::ReplyParser parser;
    const auto is_over = [&] {
      if (!client.received().empty()) CHECK(parser.feed(client.take(), replies));
      return !replies.empty() || !client.is_connected();
    };
    (void)world_.run_until(is_over, kReplyMax);
  }
  return replies.empty() ? resp::Value::of_text(resp::Value::Kind::error, "no reply") : replies[0];
}

bool Deployment::leads(std::size_t server) {
  return is_up(server) && !find_server(world_, node(server))->replication().is_replica();
}

std::optional<std::size_t> Deployment::named_primary() { return named_for(kResidentKey); }

std::optional<std::size_t> Deployment::named_owner() { return named_for(key_of(0)); }

std::optional<std::size_t> Deployment::named_for(const std::string& key) {
  std::string text;
  if (mode() == Mode::cluster) {
    text = ask(arbiter(), {"GET", key}).text;  // MOVED
  } else if (const auto named = call_sentinel({"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "g"});
             !named.items.empty()) {
    text = named.items[0].text + ':';
  }
  for (std::size_t server = 0; server < setup_.holders(); ++server)
    if (text.contains(ip_of(node(server)) + ':')) return server;
  return std::nullopt;
}

bool Deployment::write(std::size_t server, unsigned number) {
  CHECK(number < kWritesMax);
  if (number != kFlush) return !is_error(call(server, {"SET", key_of(number), "1"}));
  flushed_ = copy_of(server) | Writes{1} << kFlush;
  return !is_error(call(server, {"FLUSHALL"}));
}

void Deployment::move_slot(bool by_keys) {
  const std::optional<std::size_t> source = named_owner();
  const std::optional<std::size_t> target = source == kOtherShard ? named_primary() : kOtherShard;
  if (!source || !target) return;
  // A move that fails halfway leaves the slot open, and only an operator could close it.
  if (by_keys && !primary_of_whole_group()) return;
  if (is_error(call(*source, {"GET", key_of(0)})) ||
      !call(*target, {"GET", key_of(0)}).text.starts_with("MOVED") || !leads(*target))
    return;
  const std::string from = call(*source, {"CLUSTER", "MYID"}).text;
  const std::string to = call(*target, {"CLUSTER", "MYID"}).text;
  std::vector<std::pair<std::size_t, Words>> steps = {
      {*source, {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", kDataSlot, kDataSlot, "NODE", to}}};
  if (by_keys) {
    Words migrate = {"MIGRATE", ip_of(node(*target)), "6379", "", "0", "1000", "REPLACE", "KEYS"};
    for (unsigned number = 0; number < kWritesMax; ++number) migrate.push_back(key_of(number));
    steps = {{*target, {"CLUSTER", "SETSLOT", kDataSlot, "IMPORTING", from}},
             {*source, {"CLUSTER", "SETSLOT", kDataSlot, "MIGRATING", to}},
             {*source, migrate},
             {*target, {"CLUSTER", "SETSLOT", kDataSlot, "NODE", to}},
             {*source, {"CLUSTER", "SETSLOT", kDataSlot, "NODE", to}}};
  }
  for (const auto& [server, words] : steps)
    if (is_error(call(server, words))) return;
  const Instant began = world_.now();
  while (named_owner() != target && world_.now() < began + 4s)
    world_.run_for((world_.now() - began) / 8);
}

void Deployment::finish_loads() {
  for (std::size_t server = 0; server < kServers; ++server)
    if (std::exchange(options(server).loads_slowly, false) && is_up(server))
      CHECK(!is_error(call(server, {"CONFIG", "SET", "key-load-delay", "0"})));
}

void Deployment::restore_configuration(std::size_t server) {
  Disk& disk = world_.disk(node(server));
  disk.put(kConfiguration, configuration(server));
  if (mode() == Mode::cluster) disk.put(kNodesConf, originals_.at(server).nodes_conf);
}

void Deployment::enrol_strangers() {
  const auto group_of = [this](std::size_t server) {
    return quorum::Lineage::of(find_server(world_, node(server))->log_history().now().id.text())
        .group;
  };
  const std::optional<std::size_t> primary = named_primary();
  if (mode() == Mode::cluster || !primary) return;
  for (std::size_t server = 0; server < kServers; ++server)
    if (leads(server) && group_of(server) != group_of(*primary))
      (void)call(server, {"REPLICAOF", ip_of(node(*primary)), "6379"});
}

Writes Deployment::copy_of(std::size_t server) {
  server::Server* const running = find_server(world_, node(server));
  if (running == nullptr || running->policy().loading)
    return files(server).copy(options(server).has_aof);
  std::string keys;
  running->keyspace().for_each(0, [&](store::Entry& entry) { keys += entry.key(); });
  return copy_in(keys, flushed_);
}

std::optional<std::size_t> Deployment::primary_of_whole_group() {
  std::optional<std::size_t> primary;
  for (std::size_t server = 0; server < kServers; ++server) {
    if (!is_up(server) || (leads(server) && primary)) return std::nullopt;
    if (leads(server)) primary = server;
  }
  if (!primary) return std::nullopt;
  for (std::size_t server = 0; server < kServers; ++server) {
    const node::Replication& its = find_server(world_, node(server))->replication();
    const bool follows =
        its.is_link_up() && its.upstream().link().primary()->host == ip_of(node(*primary));
    if (server != primary && !(follows && copy_of(server) == copy_of(*primary)))
      return std::nullopt;
  }
  return named_primary() == primary ? primary : std::nullopt;
}

std::string Deployment::describe_server(std::size_t server) {
  const Disk& disk = world_.disk(node(server));
  std::string text = fmt::format("[{} {} {} {} {} ", copy_of(server), files(server).describe(),
                                 options(server).has_aof, options(server).loads_slowly,
                                 line_with(disk.content(kConfiguration).value_or(""), "replicaof"));
  const std::string own_line = line_with(disk.content(kNodesConf).value_or(""), "myself");
  if (!own_line.empty()) text += own_line.substr(own_line.find("myself"), 48) + ' ';
  if (own_line.contains("connected")) text += own_line.substr(own_line.find("connected"));  // slots
  if (!is_up(server)) return text;
  const std::string info = node::replication_info(*find_server(world_, node(server)));
  for (const Bytes field :
       {"master_host", "master_link_status", "master_copy_refused", "replica_only_loaded",
        "primary_lease_state", "primary_is_behind", "primary_tenure", "master_failover_state",
        "master_replid:", "primary_restored", "quorum_state", "quorum_complete"})
    text += line_with(info, field);
  return text;
}

std::string Deployment::describe_arbiter() {
  std::string text = std::to_string(named_owner().value_or(kHoldersMax));
  if (mode() != Mode::cluster) {
    const resp::Value master = call_sentinel({"SENTINEL", "MASTER", "g"});
    const auto flags = std::ranges::find(master.items, "flags", &resp::Value::text);
    return text + std::next(flags)->text;
  }
  const std::string nodes = ask(arbiter(), {"CLUSTER", "NODES"}).text;
  for (std::size_t server = 0; server < setup_.holders(); ++server) {
    const std::string line = line_with(nodes, ip_of(node(server)) + ':');
    text += fmt::format(" {:d}{:d}", line.contains("master"), line.contains("fail"));
  }
  return text;
}

std::string Deployment::describe_state() {
  std::string text = describe_arbiter();
  for (std::size_t server = 0; server < setup_.holders(); ++server) text += describe_server(server);
  return number_ids(text);
}

}  // namespace banyan::sim::histories

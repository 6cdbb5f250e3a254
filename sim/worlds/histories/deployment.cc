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
constexpr const char* kSnapshot = "/data/dump.rdb";
constexpr const char* kNodesConf = "/data/nodes.conf";
constexpr unsigned kWritesMax = 32;

// The tag belongs to the slots of the first shard.
std::string key_of(unsigned number) { return fmt::format("{{b}}write-{}.", number); }

Writes writes_in(Bytes text) {
  Writes found = 0;
  for (unsigned number = 0; number < kWritesMax; ++number)
    if (text.contains(key_of(number))) found |= Writes{1} << number;
  return found;
}

std::vector<std::string> names_in(const Disk& disk) { return disk.list("/data").value(); }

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

Deployment::Deployment(Mode mode, std::uint64_t seed) : mode_(mode), world_(seed) {
  for (const char* name : {"a", "b", "c"}) servers_.push_back(add(name, servers_.size()));
  arbiters_.push_back(add("x", kServers));
  if (mode == Mode::cluster) arbiters_.push_back(add("y", kServers + 1));
  client_ = world_.add_bystander("client");
  world_.run_for(10ms);
  if (mode == Mode::cluster) form_cluster();
  wait_for("a first write", [&] { return primary_of_whole_group() == 0U && write(0, 0); });
  world_.run_for(40s);  // nothing counts as young any more
  for (std::size_t server = 0; server < kServers; ++server) {
    CHECK(!is_error(call(server, {"SAVE"})) && copy_of(server) == 1);
    const Disk& disk = world_.disk(node(server));
    originals_.at(server) = {disk.content(kSnapshot).value_or(""),
                             disk.content(kNodesConf).value_or("")};
  }
}

std::string Deployment::configuration(std::size_t number) const {
  std::string text = "port 6379\nbind *\ndir /data\nprotected-mode no\n";
  if (mode_ != Mode::cluster && number == kServers)
    return text + fmt::format(
                      "sentinel monitor g {} 6379 1\nsentinel down-after-milliseconds g 3000\n"
                      "sentinel failover-timeout g 20000\n",
                      ip_of(node(0)));
  text += "threads 1\ndatabases 1\nrdbcompression no\nsave 36000 1\nrepl-diskless-sync-delay 0\n";
  if (mode_ == Mode::cluster)
    return text + "cluster-enabled yes\ncluster-node-timeout 3000\n" +
           "cluster-allow-replica-migration no\n";
  if (mode_ == Mode::leases) text += "primary-lease 1000\n";
  return number == 0 ? text : text + fmt::format("replicaof {} 6379\n", ip_of(node(0)));
}

NodeId Deployment::add(const std::string& name, std::size_t number) {
  return world_.add_node(name, [this, number](Env& env) -> std::unique_ptr<Node> {
    CHECK(env.files().make_directories("/data"));
    if (!env.files().exists(kConfiguration))
      world_.disk(number < kServers ? node(number) : arbiters_.at(number - kServers))
          .put(kConfiguration, configuration(number));
    Words words = {"banyan-server", kConfiguration};
    if (mode_ != Mode::cluster && number == kServers) words.emplace_back("--sentinel");
    Result<config::Loaded> loaded =
        config::load(env.files(), config::parse_command_line(words), [] { return ""; });
    CHECK(loaded.has_value());
    auto made = std::make_unique<ServerNode>(env, *std::move(loaded));
    CHECK(made->server().start().has_value());
    return made;
  });
}

void Deployment::form_cluster() {
  (void)ask(node(0), {"CLUSTER", "ADDSLOTSRANGE", "0", "8191"});
  (void)ask(arbiters_[0], {"CLUSTER", "ADDSLOTSRANGE", "8192", "12000"});
  (void)ask(arbiters_[1], {"CLUSTER", "ADDSLOTSRANGE", "12001", "16383"});
  for (const NodeId other : {node(1), node(2), arbiters_[0], arbiters_[1]})
    (void)ask(node(0), {"CLUSTER", "MEET", ip_of(other), "6379"});
  const std::string first = call(0, {"CLUSTER", "MYID"}).text;
  for (const std::size_t replica : {1U, 2U})
    wait_for("a replica", [&] {
      return !is_error(call(replica, {"CLUSTER", "REPLICATE", first}));
    });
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

std::optional<std::size_t> Deployment::named_primary() {
  std::string text;
  if (mode_ == Mode::cluster) {
    text = ask(arbiters_[0], {"GET", key_of(0)}).text;  // MOVED
  } else if (const auto named = call_sentinel({"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "g"});
             !named.items.empty()) {
    text = named.items[0].text + ':';
  }
  for (std::size_t server = 0; server < kServers; ++server)
    if (text.contains(ip_of(node(server)) + ':')) return server;
  return std::nullopt;
}

bool Deployment::write(std::size_t server, unsigned number) {
  CHECK(number < kWritesMax);
  return !is_error(call(server, {"SET", key_of(number), "1"}));
}

void Deployment::remove_data(std::size_t server) {
  Disk& disk = world_.disk(node(server));
  for (const std::string& name : names_in(disk))
    if (name.starts_with("dump.rdb")) CHECK(disk.remove("/data/" + name));
  CHECK(disk.sync_directory("/data"));
}

// As when a volume goes back in time. A snapshot that a person puts in place would be an order.
void Deployment::roll_back(std::size_t server) {
  remove_data(server);
  world_.disk(node(server)).put(kSnapshot, originals_.at(server).snapshot);
}

void Deployment::restore_configuration(std::size_t server) {
  Disk& disk = world_.disk(node(server));
  disk.put(kConfiguration, configuration(server));
  if (mode_ == Mode::cluster) disk.put(kNodesConf, originals_.at(server).nodes_conf);
}

void Deployment::enrol_strangers() {
  const auto group_of = [this](std::size_t server) {
    return quorum::Lineage::of(find_server(world_, node(server))->log_history().now().id.text())
        .group;
  };
  const std::optional<std::size_t> primary = named_primary();
  if (mode_ == Mode::cluster || !primary) return;
  for (std::size_t server = 0; server < kServers; ++server)
    if (leads(server) && group_of(server) != group_of(*primary))
      (void)call(server, {"REPLICAOF", ip_of(node(*primary)), "6379"});
}

Writes Deployment::copy_of(std::size_t server) {
  server::Server* const running = find_server(world_, node(server));
  if (running == nullptr || running->policy().loading)
    return writes_in(world_.disk(node(server)).content(kSnapshot).value_or(""));
  std::string keys;
  running->keyspace().for_each(0, [&](store::Entry& entry) { keys += entry.key(); });
  return writes_in(keys);
}

Writes Deployment::in_files_of_dropped_writes(std::size_t server) {
  const Disk& disk = world_.disk(node(server));
  Writes found = 0;
  for (const std::string& name : names_in(disk))
    if (name.starts_with("dropped-writes-"))
      found |= writes_in(disk.content("/data/" + name).value_or(""));
  return found;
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
  const std::string snapshot = disk.content(kSnapshot).value_or("");
  const std::size_t id_at = snapshot.find("repl-id");
  std::string text =
      fmt::format("[{} {} {} {} ", copy_of(server), writes_in(snapshot),
                  id_at == std::string::npos ? "" : snapshot.substr(id_at + sizeof "repl-id", 40),
                  line_with(disk.content(kConfiguration).value_or(""), "replicaof"));
  const std::string own_line = line_with(disk.content(kNodesConf).value_or(""), "myself");
  if (!own_line.empty()) text += own_line.substr(own_line.find("myself"), 48) + ' ';
  if (!is_up(server)) return text;
  const std::string info = node::replication_info(*find_server(world_, node(server)));
  for (const Bytes field : {"master_host", "master_link_status", "master_copy_refused",
                            "replica_only_loaded", "primary_lease_state", "primary_is_behind",
                            "primary_tenure", "master_failover_state", "master_replid:"})
    text += line_with(info, field);
  return text;
}

std::string Deployment::describe_arbiter() {
  std::string text = std::to_string(named_primary().value_or(kServers));
  if (mode_ != Mode::cluster) {
    const resp::Value master = call_sentinel({"SENTINEL", "MASTER", "g"});
    const auto flags = std::ranges::find(master.items, "flags", &resp::Value::text);
    return text + std::next(flags)->text;
  }
  const std::string nodes = ask(arbiters_[0], {"CLUSTER", "NODES"}).text;
  for (const NodeId server : servers_) {
    const std::string line = line_with(nodes, ip_of(server) + ':');
    text += fmt::format(" {:d}{:d}", line.contains("master"), line.contains("fail"));
  }
  return text;
}

std::string Deployment::describe_state() {
  std::string text = describe_arbiter();
  for (std::size_t server = 0; server < kServers; ++server) text += describe_server(server);
  return number_ids(text);
}

}  // namespace banyan::sim::histories

#include "sim/worlds/lag/lag_group.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/command_line.h"
#include "resp/reply_parser.h"
#include "resp/request_writer.h"
#include "sim/kernel/client.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {
namespace {

constexpr const char* kConfigurationFile = "/data/server.conf";
constexpr Bytes kCommon = "port 6379\nbind *\ndir /data\nprotected-mode no\n";
constexpr Bytes kOfDataNodes =
    "threads 1\ndatabases 1\nrdbcompression no\nsave \"\"\nrepl-diskless-sync-delay 0\n"
    "repl-diskless-load swapdb\n";
constexpr Bytes kOfClusters =
    "cluster-enabled yes\ncluster-node-timeout 3000\ncluster-allow-replica-migration no\n"
    "cluster-require-full-coverage no\n";

}  // namespace

LagGroup::LagGroup(World& world, Setup setup) : world_(world), setup_(std::move(setup)) {
  for (std::size_t number = 0; number < setup_.priorities.size(); ++number)
    servers_.push_back(add(std::string(1, "abc"[number]), server_configuration(number), false));
  const bool is_cluster = setup_.mode == Mode::cluster;
  const std::string configuration =
      is_cluster ? fmt::format("{}{}{}", kCommon, kOfDataNodes, kOfClusters)
                 : fmt::format(
                       "{}sentinel monitor g {} 6379 2\nsentinel down-after-milliseconds g 2000\n"
                       "sentinel failover-timeout g 5000\n",
                       kCommon, ip_of(servers_[0]));
  for (const char name : Bytes(is_cluster ? "wxyz" : "xyz"))
    arbiters_.push_back(add(std::string(1, name), configuration, !is_cluster));
  if (setup_.has_source) source_replica_ = add("v", configuration, false);
  client_ = world_.add_bystander("client");
}

std::string LagGroup::server_configuration(std::size_t number) const {
  std::string text = fmt::format("{}{}primary-max-lag {}\nreplica-priority {}\n", kCommon,
                                 kOfDataNodes, setup_.bound / 1ms, setup_.priorities[number]);
  if (setup_.mode == Mode::cluster) return text + std::string(kOfClusters);
  if (setup_.mode == Mode::leases) text += "primary-lease 1000\n";
  return number == 0 ? text : text + fmt::format("replicaof {} 6379\n", ip_of(servers_[0]));
}

NodeId LagGroup::add(const std::string& name, const std::string& configuration, bool is_sentinel) {
  const std::size_t number = world_.nodes().size();
  return world_.add_node(name, [=, this](Env& env) -> std::unique_ptr<Node> {
    const NodeId self = world_.nodes().at(number);
    world_.env(self).do_without_threads();
    CHECK(env.files().make_directories("/data"));
    if (!env.files().exists(kConfigurationFile))
      world_.disk(self).put(kConfigurationFile, configuration);
    Words words = {"banyan-server", kConfigurationFile};
    if (is_sentinel) words.emplace_back("--sentinel");
    Result<config::Loaded> loaded =
        config::load(env.files(), config::parse_command_line(words), [] { return ""; });
    CHECK(loaded.has_value());
    auto made = std::make_unique<ServerNode>(env, *std::move(loaded));
    CHECK(made->server().start().has_value());
    return made;
  });
}

bool LagGroup::form() {
  world_.run_for(10ms);
  if (setup_.mode == Mode::cluster) join_cluster();
  for (const Instant end = world_.now() + 60s; !is_whole(); world_.run_for(200ms))
    if (world_.now() >= end) return false;
  world_.run_for(3s);  // all arbiters hear of each other and of the replicas
  return true;
}

// The group has all slots but four.
void LagGroup::join_cluster() {
  const NodeId first = servers_[0];
  (void)call(first, {"CLUSTER", "ADDSLOTSRANGE", std::to_string(arbiters_.size()), "16382"});
  (void)call(setup_.has_source ? arbiters_[0] : first, {"CLUSTER", "ADDSLOTS", "16383"});
  for (std::size_t slot = 0; slot < arbiters_.size(); ++slot)
    (void)call(arbiters_[slot], {"CLUSTER", "ADDSLOTS", std::to_string(slot)});
  for (const NodeId other : world_.nodes())
    if (other != first) (void)call(first, {"CLUSTER", "MEET", ip_of(other), "6379"});
  for (const NodeId server : servers_)
    if (server != first) replicate(server, first);
  if (setup_.has_source) replicate(source_replica_, arbiters_[0]);
}

void LagGroup::replicate(NodeId replica, NodeId primary) {
  const std::string id = call(primary, {"CLUSTER", "MYID"}).text;
  for (int tries = 0; leads(replica) && tries < 100; ++tries) {
    world_.run_for(200ms);
    (void)call(replica, {"CLUSTER", "REPLICATE", id});
  }
}

bool LagGroup::is_whole() {
  const auto knows_all = [&](NodeId arbiter) {
    if (setup_.mode == Mode::cluster)
      return call(arbiter, {"CLUSTER", "INFO"})
          .text.contains(fmt::format("cluster_known_nodes:{}\r", world_.nodes().size()));
    return call(arbiter, {"INFO", "sentinel"})
        .text.contains(fmt::format("slaves={},sentinels=3", servers_.size() - 1));
  };
  const auto is_in_step = [&](NodeId server) {
    return server == servers_[0] || find_server(world_, server)->replication().is_link_up();
  };
  return std::ranges::all_of(servers_, is_in_step) && std::ranges::all_of(arbiters_, knows_all) &&
         call(servers_[0], {"SET", "first", "1"}).text == "OK";
}

bool LagGroup::leads(NodeId server) {
  return world_.is_up(server) && !find_server(world_, server)->replication().is_replica();
}

resp::Value LagGroup::call(NodeId to, const Words& words) {
  constexpr Duration kReplyMax = 500ms;
  std::vector<resp::Value> replies;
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
  return replies.empty() ? resp::Value::of_text(resp::Value::Kind::error, "no reply") : replies[0];
}

}  // namespace banyan::sim

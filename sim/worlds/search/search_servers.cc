#include "sim/worlds/search/search_servers.h"

#include <fmt/format.h>

#include "sim/worlds/server_node.h"
#include "topology/slot_map.h"

namespace banyan::sim {

resp::Value SearchServers::Caller::call_all(NodeId node, const std::vector<Words>& commands) {
  RespClient& client = clients_.try_emplace(node, servers_.stage_, servers_.client_).first->second;
  if (!client.is_connected()) client.connect(node, ServerNode::kPort);
  return client.reply(client.ask_all(commands));
}

resp::Value SearchServers::Caller::route(NodeId first, const Words& words) {
  resp::Value reply = call(first, words);
  for (int hops = 0; hops < 4 && reply.is_error(); ++hops) {
    const auto next = std::ranges::find_if(servers_.nodes_, [&](NodeId node) {
      return reply.text.ends_with(fmt::format(" {}:{}", ip_of(node), ServerNode::kPort));
    });
    if (next == servers_.nodes_.end()) break;
    reply =
        reply.text.starts_with("ASK") ? call_all(*next, {{"ASKING"}, words}) : call(*next, words);
  }
  return reply;
}

SearchServers::SearchServers(Stage& stage, Mode mode)
    : stage_(stage), world_(stage.world()), mode_(mode), threads_(1 + world_.rng().below(2)) {
  for (std::size_t number = 0; number < (mode == Mode::cluster ? 5U : 2U); ++number)
    nodes_.push_back(world_.add_node(std::string(1, "abcde"[number]), [this, number](Env& env) {
      // Each key of a full server seems to take a megabyte.
      static_cast<SimEnv&>(env).set_memory_meter([this, self = nodes_[number]] {
        server::Server* const server = full_ == self ? find_server(world_, self) : nullptr;
        return server == nullptr ? 0 : std::uint64_t{server->keyspace().database(0).size()} << 20U;
      });
      return ServerNode::start(env, config::Settings(), settings_of(number));
    }));
  member_count_ = std::min<std::size_t>(nodes_.size(), 4);
  client_ = world_.add_bystander("client");
}

std::string SearchServers::settings_of(std::size_t number) const {
  const std::string common = fmt::format(
      "threads {}\ndatabases 1\nsave ''\nappendonly yes\nappendfsync always\nrepl-timeout 3\n"
      "repl-ping-replica-period 1\nrepl-diskless-sync-delay 0\nenable-debug-command yes\n"
      "search-timeout 300\nmaxmemory {}\nmaxmemory-policy allkeys-random\n"
      "user stranger on nopass ~other:* +@all\n",
      threads_, mode_ == Mode::cluster ? "3mb" : "9mb");
  if (mode_ == Mode::cluster)
    return common +
           "cluster-enabled yes\ncluster-node-timeout 1000\ncluster-require-full-coverage no\n"
           "cluster-allow-replica-migration no\n";
  const std::string other = fmt::format("{} {}\n", ip_of(nodes_[1 - number]), ServerNode::kPort);
  if (mode_ == Mode::group) return number == 0 ? common : common + "replicaof " + other;
  return fmt::format("{}active-site site{}\nactive-peer site{} {}", common, number, 1 - number,
                     other);
}

void SearchServers::form(Caller& caller) {
  stage_.pause(10ms);
  if (mode_ != Mode::cluster) return;
  for (unsigned shard = 0; shard < 3; ++shard) {
    (void)caller.call(nodes_[shard], {"CLUSTER", "ADDSLOTSRANGE", std::to_string(shard * 5462),
                                      std::to_string(std::min(shard * 5462 + 5461, 16383U))});
    (void)caller.call(nodes_[0], {"CLUSTER", "MEET", ip_of(nodes_[shard + 1]), "6379"});
  }
  const std::string id = caller.call(nodes_[0], {"CLUSTER", "MYID"}).text;
  while (!stage_.is_over() && caller.call(nodes_[3], {"CLUSTER", "REPLICATE", id}).is_error())
    stage_.pause(100ms);
}

bool SearchServers::leads(NodeId node) {
  return world_.is_up(node) && !find_server(world_, node)->replication().is_replica();
}

void SearchServers::choose_primary(Caller& caller) {
  const std::size_t chosen = world_.rng().below(2);
  (void)caller.call(nodes_[chosen], {"REPLICAOF", "NO", "ONE"});
  (void)caller.call(nodes_[1 - chosen], {"REPLICAOF", ip_of(nodes_[chosen]), "6379"});
}

void SearchServers::disturb(Caller& caller, const std::string& key) {
  Rng& rng = world_.rng();
  const NodeId node = any_member();
  const std::uint64_t event = rng.below(mode_ == Mode::cluster ? 9 : 4);
  if (event == 0) {
    world_.crash(node, CrashKind::kill);
    stage_.pause(rng.between(1, 2500) * 1ms);
    world_.restart(node);
    stage_.pause(mode_ == Mode::cluster ? 3s : 100ms);
  } else if (event == 1) {
    full_ = node;
    stage_.pause(150ms);
    full_.reset();
  } else if (event == 2) {
    (void)caller.call(node, {"BGREWRITEAOF"});
  } else if (mode_ == Mode::group) {
    choose_primary(caller);
  } else if (mode_ == Mode::sites) {
    world_.network().partition({nodes_[0]}, {nodes_[1]});
    stage_.pause(rng.between(100, 4000) * 1ms);
    world_.heal();
  } else if (event == 3) {
    for (const NodeId each : members()) (void)caller.call(each, {"CLUSTER", "FAILOVER"});
    stage_.pause(500ms);
  } else if (member_count_ < nodes_.size()) {
    if (caller.call(node, {"CLUSTER", "MEET", ip_of(nodes_.back()), "6379"}).is_error()) return;
    stage_.pause(2s);
    ++member_count_;
  } else {
    move_slot(caller, key);
  }
}

void SearchServers::move_slot(Caller& caller, const std::string& key) {
  const auto source = std::ranges::find_if(nodes_, [&](NodeId node) {
    return leads(node) && !caller.call(node, {"EXISTS", key}).is_error();
  });
  const NodeId target = any_member();
  if (source == nodes_.end() || *source == target || !leads(target)) return;
  const std::string slot = std::to_string(topology::cluster_slot(key));
  const std::string from = caller.call(*source, {"CLUSTER", "MYID"}).text;
  const std::string to = caller.call(target, {"CLUSTER", "MYID"}).text;
  if (world_.rng().chance(0.7)) {
    if (caller.call(*source, {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", to})
            .is_error())
      return;
    stage_.pause(1s);
  } else {
    if (caller.call(target, {"CLUSTER", "SETSLOT", slot, "IMPORTING", from}).is_error()) return;
    (void)caller.call(*source, {"CLUSTER", "SETSLOT", slot, "MIGRATING", to});
    for (const resp::Value& each :
         caller.call(*source, {"CLUSTER", "GETKEYSINSLOT", slot, "100"}).items) {
      (void)caller.call(*source, {"MIGRATE", ip_of(target), "6379", each.text, "0", "1000"});
      stage_.pause(20ms);
    }
    for (const NodeId node : {target, *source})
      (void)caller.call(node, {"CLUSTER", "SETSLOT", slot, "NODE", to});
  }
  moved_slots_ += caller.call(*source, {"EXISTS", key}).text.starts_with("MOVED") ? 1 : 0;
}

}  // namespace banyan::sim

// CLUSTER LINKS, SHARDS, SLOTS: the topology, as clients ask for it.
#include <algorithm>
#include <map>

#include "node/cluster/cluster_handlers.h"
#include "node/cluster/endpoints.h"

namespace banyan::node {

using namespace commands;
using cluster::SlotSet;
using config::EndpointType;

namespace {

std::vector<const cluster::Node*> replicas_of(const cluster::State& state,
                                              const cluster::Node& primary) {
  std::vector<const cluster::Node*> result;
  for (const auto& [id, node] : state.nodes)
    if (node.primary == primary.id && !node.has(cluster::kHandshake)) result.push_back(&node);
  return result;
}

std::uint64_t offset_of(const cluster::State& state, const cluster::Node& node) {
  return node.id == state.id ? state.data.told_offset() : node.offset;
}

void reply_field(resp::ReplyWriter& reply, Bytes name, Bytes value) {
  reply.bulk(name);
  reply.bulk(value);
}

void reply_endpoint(const Call& call, ClusterDriver& driver, const cluster::Node& node) {
  const EndpointType preferred = driver.node().settings().cluster.preferred_endpoint;
  preferred == EndpointType::unknown_endpoint
      ? call.reply.null()
      : call.reply.bulk(endpoint(node, preferred, call.session.uses_ipv6));
}

Bytes ip_of(const Call& call, const cluster::Node& node) {
  return client_host(node.address, node.labels, call.session.uses_ipv6);
}

// For CLUSTER SLOTS: the preferred endpoint of the node, then the others.
void reply_place(const Call& call, ClusterDriver& driver, const cluster::Node& node) {
  resp::ReplyWriter& reply = call.reply;
  const EndpointType preferred = driver.node().settings().cluster.preferred_endpoint;
  reply.array(4);
  reply_endpoint(call, driver, node);
  reply.integer(port_for_clients(node.address, node.labels, call.session.uses_tls));
  reply.bulk(node.id.text());
  const bool shows_ip = preferred != EndpointType::ip;
  const bool shows_name = preferred != EndpointType::hostname && !node.labels.hostname.empty();
  const bool shows_zone = !node.labels.zone.empty();
  reply.map((shows_ip ? 1U : 0U) + (shows_name ? 1U : 0U) + (shows_zone ? 1U : 0U));
  if (shows_ip) reply_field(reply, "ip", ip_of(call, node));
  if (shows_name) reply_field(reply, "hostname", node.labels.hostname);
  if (shows_zone) reply_field(reply, "availability-zone", node.labels.zone);
}

void reply_member(const Call& call, ClusterDriver& driver, const cluster::Node& node) {
  resp::ReplyWriter& reply = call.reply;
  const cluster::State& state = driver.state();
  const std::uint64_t offset = offset_of(state, node);
  const auto map = reply.begin_map();
  reply_field(reply, "id", node.id.text());
  int ports = 0;
  const auto reply_port = [&](Bytes name, int port) {
    if (port == 0) return;
    reply.bulk(name);
    reply.integer(port);
    ++ports;
  };
  reply_port("port", port_for_clients(node.address, node.labels, false));
  reply_port("tls-port", port_for_clients(node.address, node.labels, true));
  reply_field(reply, "ip", ip_of(call, node));
  reply.bulk("endpoint");
  reply_endpoint(call, driver, node);
  if (!node.labels.hostname.empty()) reply_field(reply, "hostname", node.labels.hostname);
  reply_field(reply, "role", node.is_primary() ? "master" : "replica");
  reply.bulk("replication-offset");
  reply.integer(static_cast<std::int64_t>(offset));
  const bool is_loading = !node.is_primary() && offset == 0;
  reply_field(reply, "health",
              node.has(cluster::kFailed) ? "fail"
              : is_loading               ? "loading"
                                         : "online");
  if (!node.labels.zone.empty()) reply_field(reply, "availability-zone", node.labels.zone);
  const int others =
      ports + (node.labels.hostname.empty() ? 0 : 1) + (node.labels.zone.empty() ? 0 : 1);
  reply.end_map(map, 6U + static_cast<unsigned>(others));
}

}  // namespace

Result<> cluster_slots(Call& call, ClusterDriver& driver) {
  const cluster::State& state = driver.state();
  std::vector<std::pair<SlotSet::Range, const cluster::Node*>> ranges;
  for (const auto& [id, node] : state.nodes)
    for (const SlotSet::Range range : node.slots.ranges()) ranges.emplace_back(range, &node);
  std::ranges::sort(ranges, {}, [](const auto& each) { return each.first.first; });
  call.reply.array(ranges.size());
  for (const auto& [range, primary] : ranges) {
    std::vector<const cluster::Node*> shown = replicas_of(state, *primary);
    std::erase_if(shown, [&](const cluster::Node* node) {
      return node->has(cluster::kFailed) || offset_of(state, *node) == 0;
    });
    call.reply.array(3 + shown.size());
    call.reply.integer(range.first);
    call.reply.integer(range.last);
    reply_place(call, driver, *primary);
    for (const cluster::Node* node : shown) reply_place(call, driver, *node);
  }
  return {};
}

Result<> cluster_shards(Call& call, ClusterDriver& driver) {
  const cluster::State& state = driver.state();
  // A failed primary stays in its shard, together with the replica that took its place.
  std::map<cluster::NodeId, std::vector<const cluster::Node*>> members;
  for (const auto& [id, node] : state.nodes)
    if (!node.has(cluster::kHandshake)) members[state.shard_of(node)].push_back(&node);
  call.reply.array(members.size());
  for (auto& [shard, nodes] : members) {
    std::ranges::stable_partition(nodes,
                                  [](const cluster::Node* node) { return node->is_voter(); });
    std::vector<SlotSet::Range> ranges;
    for (const cluster::Node* node : nodes)
      std::ranges::move(node->slots.ranges(), back_inserter(ranges));
    std::ranges::sort(ranges, {}, &SlotSet::Range::first);
    call.reply.map(2);
    call.reply.bulk("slots");
    call.reply.array(2 * ranges.size());
    for (const SlotSet::Range range : ranges) {
      call.reply.integer(range.first);
      call.reply.integer(range.last);
    }
    call.reply.bulk("nodes");
    call.reply.array(nodes.size());
    for (const cluster::Node* node : nodes) reply_member(call, driver, *node);
  }
  return {};
}

Result<> cluster_links(Call& call, ClusterDriver& driver) {
  std::vector<std::pair<const BusLinks::Link*, cluster::NodeId>> shown;
  for (const auto& [id, link] : driver.links().all())
    if (const cluster::NodeId peer = driver.peer_of(*link); !peer.is_none())
      shown.emplace_back(link.get(), peer);
  // Sorted by node; for each, first the link to it, then the one from it.
  std::ranges::sort(shown, {}, [](const auto& each) {
    return std::tuple(each.second, each.first->id.is_inbound, each.first->id.number);
  });
  call.reply.array(shown.size());
  for (const auto& [link, peer] : shown) {
    call.reply.map(6);
    reply_field(call.reply, "direction", link->id.is_inbound ? "from" : "to");
    reply_field(call.reply, "node", peer.text());
    call.reply.bulk("create-time");
    call.reply.integer(link->created);
    reply_field(call.reply, "events", link->unsent.empty() ? "r" : "rw");
    call.reply.bulk("send-buffer-allocated");
    call.reply.integer(static_cast<std::int64_t>(link->unsent.capacity()));
    call.reply.bulk("send-buffer-used");
    call.reply.integer(static_cast<std::int64_t>(link->unsent.size()));
  }
  return {};
}

}  // namespace banyan::node

#include "topology/cluster_nodes.h"

#include <algorithm>

#include "base/number.h"
#include "base/take_until.h"
#include "topology/placement.h"

namespace banyan::topology {
namespace {

// 10.0.0.1:6379@16379,name,...
void read_node_address(Bytes text, ClusterNode& node) {
  Bytes bus = take_until(text, ',');
  const Bytes address = take_until(bus, '@');
  node.bus_port = bus;
  node.host_name = take_until(text, ',');
  if (const std::size_t colon = address.rfind(':'); colon != Bytes::npos) {
    const std::uint64_t port = parse_unsigned(address.substr(colon + 1)).value_or(0);
    node.endpoint.host = address.substr(0, colon);
    node.endpoint.port = port <= UINT16_MAX ? static_cast<std::uint16_t>(port) : 0;
  }
  if (!node.endpoint.host.empty()) node.address = node.endpoint.to_string();
  node.lacks_address = node.endpoint.port == 0;
}

void read_node_flag(Bytes flag, ClusterNode& node) {
  node.is_self |= flag == "myself";
  node.is_primary |= flag == "master";
  node.has_failed |= flag == "fail";
  node.is_suspected |= flag == "fail?";
  node.is_joining |= flag == "handshake";
  node.lacks_address |= flag == "noaddr";
  node.has_no_failover |= flag == "nofailover";
}

// 5, 5-9, [5->-target] or [5-<-source]
void read_node_slots(Bytes word, ClusterNode& node) {
  const bool is_migrating = word.starts_with('[');
  if (is_migrating && !word.contains("->-")) return;
  word.remove_prefix(is_migrating ? 1 : 0);
  const auto first = parse_unsigned(take_until(word, '-'));
  const auto last = is_migrating || word.empty() ? first : parse_unsigned(word);
  if (first && last && *first <= *last && *last < kClusterSlots)
    (is_migrating ? node.migrating : node.slots).emplace_back(*first, *last);
}

}  // namespace

std::vector<ClusterNode> read_cluster_nodes(Bytes text) {
  std::vector<ClusterNode> nodes;
  while (!text.empty()) {
    Bytes line = trim(take_until(text, '\n'));
    ClusterNode node{.id = std::string(take_until(line, ' '))};
    read_node_address(take_until(line, ' '), node);
    for (Bytes flags = take_until(line, ' '); !flags.empty();)
      read_node_flag(take_until(flags, ','), node);
    if (const Bytes primary = take_until(line, ' '); primary != "-") node.primary_id = primary;
    take_until(line, ' ');  // the last PING
    take_until(line, ' ');  // the last PONG
    const auto epoch = parse_unsigned(take_until(line, ' '));
    node.is_connected = take_until(line, ' ') == "connected";
    while (!line.empty()) read_node_slots(take_until(line, ' '), node);
    if (!epoch || node.id.empty()) continue;
    node.epoch = static_cast<std::int64_t>(std::min<std::uint64_t>(*epoch, INT64_MAX));
    nodes.push_back(std::move(node));
  }
  return nodes;
}

}  // namespace banyan::topology

#include "changes/sources/cluster_nodes.h"

#include "base/number.h"
#include "base/take_until.h"

namespace banyan::changes {
namespace {

// 10.0.0.1:6379@16379,name,...
void take_address(Bytes text, ClusterNode& node) {
  Bytes endpoint = take_until(text, ',');
  node.host_name = take_until(text, ',');
  const auto address = client::parse_endpoint(take_until(endpoint, '@'), Address{});
  node.address = address.value_or(Address{});
  node.is_away = !address;
}

// 5, 5-9, [5->-target] or [5-<-source]
void take_slots(Bytes word, ClusterNode& node) {
  const bool is_migrating = word.starts_with('[');
  if (is_migrating && !word.contains("->-")) return;
  word.remove_prefix(is_migrating ? 1 : 0);
  const auto first = parse_unsigned(take_until(word, '-'));
  const auto last = is_migrating || word.empty() ? first : parse_unsigned(word);
  if (first && last && *first <= *last && *last < kClusterSlots)
    (is_migrating ? node.migrating : node.slots).emplace_back(*first, *last);
}

}  // namespace

Claim ClusterNode::claim() const {
  Claim claim{set_of(slots, kClusterSlots), set_of(migrating, kClusterSlots), epoch};
  for (std::uint32_t slot = 0; slot < kClusterSlots; ++slot) {
    claim.moving[slot] = claim.moving[slot] && claim.owned[slot];
    claim.owned[slot] = claim.owned[slot] && !claim.moving[slot];
  }
  return claim;
}

std::vector<ClusterNode> parse_cluster_nodes(Bytes text) {
  std::vector<ClusterNode> nodes;
  while (!text.empty()) {
    Bytes line = trim(take_until(text, '\n'));
    ClusterNode node{.id = std::string(take_until(line, ' '))};
    take_address(take_until(line, ' '), node);
    for (Bytes flags = take_until(line, ' '); !flags.empty();) {
      const Bytes flag = take_until(flags, ',');
      node.is_self = node.is_self || flag == "myself";
      node.is_primary = node.is_primary || flag == "master";
      node.is_away = node.is_away || flag == "fail" || flag == "noaddr" || flag == "handshake";
    }
    if (const Bytes primary = take_until(line, ' '); primary != "-") node.primary_id = primary;
    take_until(line, ' ');  // the last PING
    take_until(line, ' ');  // the last PONG
    const auto epoch = parse_unsigned(take_until(line, ' '));
    take_until(line, ' ');  // the state of the link
    while (!line.empty()) take_slots(take_until(line, ' '), node);
    if (!epoch || node.id.empty()) continue;
    node.epoch = *epoch;
    nodes.push_back(std::move(node));
  }
  return nodes;
}

}  // namespace banyan::changes

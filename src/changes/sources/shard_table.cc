#include "changes/sources/shard_table.h"

#include <algorithm>

namespace banyan::changes {
namespace {

constexpr std::size_t kNameLength = 8;

bool serves(const ClusterNode& node) { return node.is_primary && !node.slots.empty(); }

SlotRuns runs_in(const std::vector<std::pair<int, int>>& ranges) {
  return {ranges.begin(), ranges.end()};
}

std::uint32_t count_common(const SlotRuns& runs, const ClusterNode& node) {
  std::uint32_t count = 0;
  for (const auto& [a_first, a_last] : runs_in(node.slots))
    for (const auto& [b_first, b_last] : runs)
      if (const std::uint32_t from = std::max(a_first, b_first), to = std::min(a_last, b_last);
          from <= to)
        count += to - from + 1;
  return count;
}

void assign(ShardTable::Entry& shard, const ClusterNode& primary,
            const std::vector<ClusterNode>& nodes) {
  shard.node = primary.id;
  shard.epoch = std::max(shard.epoch, primary.epoch);
  shard.absent_since.reset();
  if (!serves(primary)) return;
  // A node that is being promoted, or that this list does not show as a replica, remains a possible
  // successor.
  for (const ClusterNode& node : nodes) {
    if (node.primary_id == primary.id) shard.replicas.insert(node.id);
    if (!node.primary_id.empty() && node.primary_id != primary.id &&
        !shard.replicas.contains(node.primary_id))
      shard.replicas.erase(node.id);
  }
  shard.replicas.insert(primary.id);
}

}  // namespace

Claim claim_of(const ClusterNode& node) {
  Claim claim{set_of(runs_in(node.slots), kClusterSlots),
              set_of(runs_in(node.migrating), kClusterSlots),
              static_cast<std::uint64_t>(node.epoch)};
  for (std::uint32_t slot = 0; slot < kClusterSlots; ++slot) {
    claim.moving[slot] = claim.moving[slot] && claim.owned[slot];
    claim.owned[slot] = claim.owned[slot] && !claim.moving[slot];
  }
  return claim;
}

bool ShardTable::is_taken(const ClusterNode& node) const {
  return std::ranges::any_of(shards_,
                             [&](const auto& each) { return each.second.node == node.id; });
}

const ClusterNode* ShardTable::recognise(const Entry& shard,
                                         const std::vector<ClusterNode>& nodes) const {
  const auto self = std::ranges::find_if(nodes, &ClusterNode::is_self);
  if (!has_all_ && self != nodes.end()) {
    const auto found =
        self->is_primary ? self : std::ranges::find(nodes, self->primary_id, &ClusterNode::id);
    return found == nodes.end() ? nullptr : &*found;
  }
  const ClusterNode* best = nullptr;
  std::uint32_t most = 0;
  for (const ClusterNode& node : nodes) {
    const std::uint32_t common = count_common(shard.stored_slots, node);
    // If another shard had more of this node's slots, the node is left for that shard.
    const bool is_of_other = std::ranges::any_of(shards_, [&](const auto& each) {
      return each.second.node.empty() && count_common(each.second.stored_slots, node) > common;
    });
    if (!serves(node) || is_taken(node) || is_of_other || common <= most) continue;
    best = &node;
    most = common;
  }
  return best;
}

const ClusterNode* ShardTable::find_primary(const Entry& shard,
                                            const std::vector<ClusterNode>& nodes) const {
  if (shard.node.empty()) return recognise(shard, nodes);
  const auto present = std::ranges::find(nodes, shard.node, &ClusterNode::id);
  if (present != nodes.end() && serves(*present)) return &*present;
  const auto successor = std::ranges::find_if(nodes, [&](const ClusterNode& node) {
    return serves(node) && shard.replicas.contains(node.id) && node.epoch > shard.epoch &&
           !is_taken(node);
  });
  if (successor != nodes.end()) return &*successor;
  return present != nodes.end() && present->is_primary && !present->is_away() ? &*present : nullptr;
}

// A primary without slots is followed too, so that it needs no snapshot when it gets some.
void ShardTable::add_new(const std::vector<ClusterNode>& nodes) {
  for (const ClusterNode& node : nodes) {
    const bool is_member = std::ranges::any_of(shards_, [&](const auto& each) {
      return each.second.replicas.contains(node.id) && node.epoch <= each.second.epoch;
    });
    if (!node.is_primary || (node.is_away() && !serves(node)) || is_taken(node) || is_member)
      continue;
    std::string name = node.id.substr(0, kNameLength);
    while (shards_.contains(name)) name += '+';
    assign(shards_[name], node, nodes);
  }
}

std::vector<std::string> ShardTable::update(const std::vector<ClusterNode>& nodes, Instant now) {
  if (!has_all_) shards_.try_emplace("");
  std::vector<std::string> gone;
  // A new node is a primary without slots until it joins a shard, which it may soon lead.
  std::erase_if(shards_, [&](const auto& each) {
    const auto node = std::ranges::find(nodes, each.second.node, &ClusterNode::id);
    const bool has_joined = has_all_ && each.second.replicas.empty() && node != nodes.end() &&
                            !node->primary_id.empty();
    if (has_joined) gone.push_back(each.first);
    return has_joined;
  });
  for (auto& [name, shard] : shards_) {
    if (const ClusterNode* const primary = find_primary(shard, nodes)) {
      assign(shard, *primary, nodes);
      continue;
    }
    if (!shard.absent_since) shard.absent_since = now;
    if (has_all_ && (shard.node.empty() || now - *shard.absent_since >= kAbsenceMax))
      gone.push_back(name);
  }
  if (has_all_) add_new(nodes);
  for (const std::string& name : gone) shards_.erase(name);
  return gone;
}

}  // namespace banyan::changes

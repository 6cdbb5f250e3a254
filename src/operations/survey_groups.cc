// The part of Survey that puts the nodes into groups, and finds the primary of each group.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "operations/survey.h"

namespace banyan::dashboard {
namespace {

constexpr int kChainMax = 8;  // replicas of replicas

}  // namespace

std::size_t Survey::group_of(Node& node, int depth) {
  if (node.facts.is_replica && depth < kChainMax) {
    const auto primary = nodes_.find(node.facts.primary);
    if (primary != nodes_.end() && !primary->second.is_sentinel) {
      node.group = group_of(primary->second, depth + 1);
      const std::string& label = primary->second.label;
      if (listed_.contains(label) || (is_in_listed_group(node) && mapped_slots_.contains(label)))
        node.label = label;
    }
  }
  if (node.group == 0 && is_in_listed_group(node))
    for (const auto& [address, other] : nodes_)
      if (other.label == node.label) node.group = std::max(node.group, other.group);
  if (node.group == 0) node.group = ++last_group_;
  return node.group;
}

void Survey::build_groups() {
  groups_.clear();
  for (const auto& [address, node] : nodes_)
    if (node.group != 0 && !node.is_sentinel) groups_[node.group].nodes.push_back(address);
  for (auto& [number, group] : groups_) {
    group.name = name_of(number, group);
    group.watched_as = watched_name_of(group);
    choose_primary(group);
    if (const auto mapped = mapped_slots_.find(group.name); mapped != mapped_slots_.end()) {
      group.slots = mapped->second;
      for (const std::string& address : group.nodes) {
        Node& node = nodes_.at(address);
        node.id = group.name;
        if (listed_.contains(group.name)) node.label = group.name;
      }
    }
    for (const std::string& address : group.nodes)
      if (const auto owned = slots_.find(address); owned != slots_.end())
        group.slots.insert(group.slots.end(), owned->second.begin(), owned->second.end());
    std::ranges::sort(group.slots);
  }
}

bool Survey::is_named_primary(const std::string& address) const {
  return std::ranges::any_of(named_primaries_,
                             [&](const auto& named) { return named.second == address; });
}

std::string Survey::name_of(std::size_t number, const Group& group) const {
  for (const std::string& address : group.nodes)
    if (mapped_slots_.contains(nodes_.at(address).label)) return nodes_.at(address).label;
  for (const std::string& address : group.nodes)
    if (const std::string& label = nodes_.at(address).label; !label.empty()) return label;
  return fmt::format("Group {}", number);
}

// A listed group does not depend on the Sentinels that were found for it, which may be shut down.
std::string Survey::watched_name_of(const Group& group) const {
  if (!listed_.contains(group.name)) return group.name;
  for (const std::string& address : group.nodes) {
    const std::string& name = nodes_.at(address).watched_as;
    for (const auto& [other, node] : nodes_)
      if (node.is_up() && node.watches.contains(name)) return name;
  }
  return "";
}

// Several nodes may claim to be the primary. A node that answers is preferred, then one that the
// Sentinels name, then the one that became a primary last. In a listed group the member that became
// a primary first is preferred, because the proxies keep using that one.
void Survey::choose_primary(Group& group) const {
  std::tuple<bool, bool, bool, UnixMs> best{};
  const bool is_listed = listed_.contains(group.name);
  const auto has_slots = [&](const std::string& address) { return slots_.contains(address); };
  const bool has_owner = std::ranges::any_of(group.nodes, has_slots);
  for (const std::string& address : group.nodes) {
    const Node& node = nodes_.at(address);
    if (node.facts.is_replica) continue;
    // If the cluster considers the node at this address failed or has removed it, the server that
    // answers there may be an unrelated one.
    const bool is_disowned = node.is_up() && (node.is_called_down || node.named < map_time_);
    if (is_disowned && has_owner && !has_slots(address)) continue;
    const bool is_named =
        (is_named_primary(address) && !group.watched_as.empty()) || has_slots(address);
    const std::tuple rank(is_listed && node.is_member, node.is_up(), is_named,
                          is_listed ? -node.primary_since : node.primary_since);
    if (!group.primary.empty() && rank <= best) continue;
    best = rank;
    group.primary = address;
  }
}

}  // namespace banyan::dashboard

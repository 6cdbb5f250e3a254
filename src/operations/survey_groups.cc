// The part of Survey that puts the nodes into groups, and finds the primary of each group.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "operations/survey.h"

namespace banyan::operations {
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
  // A second primary that is seen for the first time belongs to the group of its Sentinels.
  if (const auto named = named_primaries_.find(node.watched_as);
      node.group == 0 && slot_count_ == 0 && named != named_primaries_.end() && depth < kChainMax)
    if (const auto primary = nodes_.find(named->second);
        primary != nodes_.end() && &primary->second != &node)
      node.group = group_of(primary->second, depth + 1);
  if (node.group == 0 && is_in_listed_group(node))
    for (const auto& [address, other] : nodes_)
      if (other.label == node.label) node.group = std::max(node.group, other.group);
  if (node.group == 0) node.group = ++last_group_;
  return node.group;
}

// The nodes are polled at different moments. If a primary has begun to follow its own replica, what
// that replica has last said about its role is out of date, and the group is not without a primary.
void Survey::note_handover(const std::string& from, const std::string& to) {
  const auto found = nodes_.find(to);
  if (found == nodes_.end()) return;
  Node& heir = found->second;
  // The map of a cluster may already show the heir as the owner of the slots.
  const bool is_heir = heir.facts.primary == from || slots_.contains(to);
  if (!heir.is_up() || !heir.facts.is_replica || !is_heir) return;
  heir.facts.is_replica = false;
  heir.facts.primary.clear();
  heir.facts.reads_refusal.clear();
  heir.facts.writes_refusal.clear();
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

// A voter that follows nobody is known only from the lists of the others. These lists are used
// last, because they may have another name for a server that is about to answer.
void Survey::name_voters(UnixMs now) {
  if (kind_ == Kind::cluster) return;
  std::map<std::string, std::size_t> unclaimed;  // the group of each
  for (const auto& [address, node] : nodes_) {
    if (node.state == Node::State::waiting) return;
    if (node.is_up())
      for (const std::string& voter : words_in(node.facts.voters)) unclaimed[voter] = node.group;
  }
  for (const auto& [address, node] : nodes_)
    if (node.facts.voter != address) unclaimed.erase(node.facts.voter);
  for (const auto& [voter, group] : unclaimed) {
    if (!parse_address(voter)) continue;
    Node& node = name(voter, now);
    if (node.heard == 0 || node.facts.is_in_quorum_mode) node.group = group;
  }
}

void Survey::remember_backups(UnixMs now) {
  std::erase_if(backups_, [&](const auto& entry) { return !groups_.contains(entry.first); });
  for (const auto& [number, group] : groups_) {
    const Node* const primary = leader_of(group);
    if (primary != nullptr && primary->facts.backup)
      backups_[number] = {*primary->facts.backup, now, primary->primary_since,
                          primary->facts.run_id};
    const auto found = backups_.find(number);
    if (found == backups_.end()) continue;
    LastBackup& last = found->second;
    const std::int64_t passed_s = (now - last.time) / 1000;
    last.time += passed_s * 1000;
    last.ages.base_age_s += passed_s;
    last.ages.log_age_s += passed_s;
    if (primary != nullptr && !primary->facts.backup && primary->facts.run_id == last.run_id &&
        primary->primary_since == last.primary_since)
      backups_.erase(found);  // the report was withdrawn
  }
}

std::optional<BackupAges> Survey::backup_of(const Group& group) const {
  const auto found = backups_.find(nodes_.at(group.nodes.front()).group);
  return found == backups_.end() ? std::nullopt : std::optional(found->second.ages);
}

const Node* Survey::leader_of(const Group& group) const {
  const auto found = nodes_.find(group.primary);
  return found != nodes_.end() && found->second.is_up() ? &found->second : nullptr;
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
// Sentinels name, then one that voters have elected, then the one that became a primary last. In a
// listed group the member that became a primary first is preferred, because the proxies keep using
// that one.
void Survey::choose_primary(Group& group) const {
  std::tuple<bool, bool, bool, bool, UnixMs> best{};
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
                          node.facts.is_elected,
                          is_listed ? -node.primary_since : node.primary_since);
    if (!group.primary.empty() && rank <= best) continue;
    best = rank;
    group.primary = address;
  }
}

}  // namespace banyan::operations

#include "programs/dashboard/core/resilience.h"

#include <algorithm>
#include <map>
#include <vector>

namespace banyan::dashboard {
namespace {

struct Place {
  std::string machine, zone;
};
using Places = std::vector<Place>;

// The failure of one machine or one zone.
struct Loss {
  std::string Place::*scope;
  Bytes name;

  bool hits(const Place& place) const { return place.*scope == name; }
  std::size_t survivors(const Places& places) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(places, [this](const Place& each) { return !hits(each); }));
  }
};

// Sentinels, voters or the primaries of a cluster.
struct Electorate {
  std::size_t size = 0;
  Places present = {};

  bool has_majority(const Loss& loss) const { return loss.survivors(present) * 2 > size; }
};

struct GroupLayout {
  Place primary;
  Places successors = {};
  Places copies = {};  // the primary and its connected replicas
  Electorate sentinels = {}, voters = {};
  std::size_t sentinel_quorum = 0;
  bool needs_replica = false, needs_lease = false;
};

std::set<Bytes> voter_names(Bytes list) {
  std::set<Bytes> names;
  while (!list.empty()) names.insert(take_until(list, ' '));
  return names;
}

// The locations of the parts of a deployment, arranged so that each failure can be evaluated
// quickly.
class Layout {
 public:
  Layout(const Survey& survey, std::span<const ProxyView> proxies) : survey_(survey) {
    for (const auto& [address, node] : survey.nodes())
      if (!node.facts.zone.empty()) zones_[machine_of(address)] = node.facts.zone;
    std::map<std::string, Electorate> sentinels;
    for (const auto& [address, node] : survey.nodes()) {
      if (node.is_up()) everything_.push_back(place_of(address));
      for (const std::string& group : node.watches) {
        ++sentinels[group].size;
        if (node.is_up()) sentinels[group].present.push_back(place_of(address));
      }
    }
    for (const auto& [number, group] : survey.groups()) {
      if (!serves_keys(survey, group) || group.primary.empty()) continue;
      groups_.push_back(layout_of(group, sentinels[group.watched_as]));
      ++primaries_.size;
      if (survey.nodes().at(group.primary).is_up())
        primaries_.present.push_back(groups_.back().primary);
    }
    for (const ProxyView& proxy : proxies)
      if (proxy.state == ProxyView::State::up) proxies_.push_back(place_of(proxy.address));
    everything_.insert(everything_.end(), proxies_.begin(), proxies_.end());
  }

  std::set<std::string> names_of(std::string Place::*scope) const {
    std::set<std::string> names;
    for (const Place& place : everything_) names.insert(place.*scope);
    return names;
  }

  // The voters of a shard replace their primary without the primaries of the other shards.
  bool lacks_cluster_majority(const Loss& loss) const {
    const auto has_no_voters = [](const GroupLayout& group) { return group.voters.size == 0; };
    return survey_.kind() == Survey::Kind::cluster && !primaries_.has_majority(loss) &&
           std::ranges::any_of(groups_, has_no_voters);
  }

  bool survives(const Loss& loss) const {
    if (!proxies_.empty() && loss.survivors(proxies_) == 0) return false;
    return !lacks_cluster_majority(loss) &&
           std::ranges::all_of(groups_, [&](const auto& group) { return survives(group, loss); });
  }

 private:
  Place place_of(const std::string& address) const {
    Place place = {.machine = machine_of(address), .zone = {}};
    if (const auto zone = zones_.find(place.machine); zone != zones_.end())
      place.zone = zone->second;
    const auto node = survey_.nodes().find(address);
    if (node != survey_.nodes().end() && !node->second.facts.zone.empty())
      place.zone = node->second.facts.zone;
    return place;
  }

  GroupLayout layout_of(const Group& group, const Electorate& sentinels) const {
    const Facts& facts = survey_.nodes().at(group.primary).facts;
    const std::set<Bytes> voters = voter_names(facts.voters);
    GroupLayout layout = {
        .primary = place_of(group.primary),
        .sentinels = sentinels,
        .voters = {.size = voters.size()},
        .sentinel_quorum = static_cast<std::size_t>(survey_.quorum_of(group.watched_as)),
        .needs_replica = facts.needs_replica,
        .needs_lease = facts.needs_lease};
    for (const std::string& address : group.nodes) {
      const Node& node = survey_.nodes().at(address);
      const bool is_primary = address == group.primary;
      if (!node.is_up() || (!is_primary && !node.facts.is_linked)) continue;
      const Place place = place_of(address);
      layout.copies.push_back(place);
      if (is_successor(node, group)) layout.successors.push_back(place);
      if (voters.contains(node.facts.voter) && (is_primary || node.facts.is_complete))
        layout.voters.present.push_back(place);
    }
    return layout;
  }

  bool survives(const GroupLayout& group, const Loss& loss) const {
    const bool has_voters = group.voters.size > 0;
    if (has_voters && !group.voters.has_majority(loss)) return false;
    if (group.needs_replica && loss.survivors(group.copies) < 2) return false;
    if (group.needs_lease && group.sentinels.size > 0 && !group.sentinels.has_majority(loss))
      return false;
    if (!loss.hits(group.primary)) return true;
    if (loss.survivors(group.successors) == 0) return false;
    if (has_voters || survey_.kind() == Survey::Kind::cluster) return true;
    return group.sentinels.has_majority(loss) &&
           loss.survivors(group.sentinels.present) >= group.sentinel_quorum;
  }

  const Survey& survey_;
  std::map<std::string, std::string> zones_;  // by machine
  std::vector<GroupLayout> groups_;
  Electorate primaries_;
  Places proxies_, everything_;
};

}  // namespace

bool serves_keys(const Survey& survey, const Group& group) {
  return survey.kind() != Survey::Kind::cluster || !group.slots.empty();
}

Bytes why_never_promoted(const Node& node) {
  if (node.facts.priority == 0) return "has replica-priority 0";
  if (node.has_no_failover) return "has cluster-replica-no-failover set";
  if (node.facts.is_in_quorum_mode && node.facts.voter.empty()) return "is not a voter";
  return {};
}

// Neither Sentinels nor a cluster promote the replica of a replica.
bool is_successor(const Node& node, const Group& group) {
  const Facts& facts = node.facts;
  const bool is_indirect =
      facts.primary != group.primary && std::ranges::count(group.nodes, facts.primary) > 0;
  return node.is_up() && facts.is_replica && facts.is_linked && !facts.is_loading &&
         facts.copy_error.empty() && !is_indirect && why_never_promoted(node).empty();
}

Resilience assess_resilience(const Survey& survey, std::span<const ProxyView> proxies) {
  const Layout layout(survey, proxies);
  Resilience found;
  for (const std::string& machine : layout.names_of(&Place::machine)) {
    const Loss loss = {.scope = &Place::machine, .name = machine};
    if (!layout.survives(loss)) found.critical_machines.insert(machine);
    if (layout.lacks_cluster_majority(loss)) found.majority_machines.insert(machine);
  }
  std::set<std::string> zones = layout.names_of(&Place::zone);
  const bool has_unknown_zone = zones.erase("") > 0;
  if (zones.size() < 2) return found;
  found.knows_zones = !has_unknown_zone;
  for (const std::string& zone : zones)
    if (!layout.survives({.scope = &Place::zone, .name = zone})) found.critical_zones.insert(zone);
  return found;
}

}  // namespace banyan::dashboard

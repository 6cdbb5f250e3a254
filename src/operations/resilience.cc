// Which machines and zones could fail now without a lasting outage. A Sentinel or a proxy is in the
// zone of the servers on its machine.
#include <algorithm>

#include "base/number.h"
#include "operations/rules.h"

namespace banyan::operations {
namespace {

// The number of replicas without which this server refuses writes as a primary.
std::int64_t replicas_needed(const Node& node) {
  if (!node.facts.needs_replica) return 0;
  return std::max<std::int64_t>(parse_int(node.report.setting("min-replicas-to-write")).value_or(1),
                                1);
}

// A replica ignores its maxmemory until it is promoted. Full caches with limits that differ a
// little lose no more than they evict anyway.
bool is_too_small(const Node& replica, const Node& primary) {
  const auto limit_of = [](const Facts& its) {
    return its.memory_max > 0 ? its.memory_max + its.disk.capacity : 0;
  };
  const std::int64_t limit = limit_of(replica.facts), before = limit_of(primary.facts);
  const bool evicts = replica.report.setting("maxmemory-policy").starts_with("allkeys");
  return limit > 0 && (before == 0 || before > limit) &&
         replica.facts.data() > limit + (evicts ? limit / 10 : 0);
}

struct Consequence {
  std::string what;  // completes "If it failed, ..."
  Remedy remedy;
  std::set<std::string> suspects;  // the nodes that should have prevented it
};
using Outcome = std::optional<Consequence>;

// The pairs of primaries between which a link does not work.
using Cuts = std::vector<std::pair<std::string, std::string>>;

Cuts cuts_between_primaries(const Survey& survey) {
  Cuts cuts;
  for (const auto& [number, group] : survey.groups())
    if (const Node* const primary = survey.leader_of(group))
      for (const std::string& peer : primary->missed_peers())
        if (const Group* const its = survey.find_group(peer);
            its != nullptr && its->primary == peer)
          cuts.emplace_back(group.primary, peer);
  return cuts;
}

// What would happen if these nodes failed together.
class Loss {
 public:
  Loss(const Scene& scene, const Cuts& cuts, const std::set<std::string>& lost)
      : scene_(scene), survey_(scene.survey), cuts_(cuts), lost_(lost) {
    for (const auto& [address, node] : survey_.nodes())
      for (const auto& [group, watch] : node.report.watches)
        if (is_left(address) && !node.facts.is_tilted) sentinels_[group][address] = &watch;
  }

  Outcome outcome() const {
    std::set<const Group*> touched;
    std::set<Bytes> watched;
    for (const std::string& address : lost_) {
      if (!survey_.nodes().contains(address)) continue;  // a proxy
      touched.insert(survey_.find_group(address));
      watched.insert(node(address).watches.begin(), node(address).watches.end());
    }
    for (const auto& [number, group] : survey_.groups())
      if ((touched.contains(&group) || watched.contains(group.watched_as)) &&
          survey_.serves_keys(group) && !group.primary.empty())
        if (Outcome outcome = of_group(group)) return outcome;
    return std::nullopt;
  }

 private:
  using Sentinels = std::map<std::string, const Watch*>;  // those that are left, by address

  const Node& node(const std::string& address) const { return survey_.nodes().at(address); }
  bool is_left(const std::string& address) const {
    const auto found = survey_.nodes().find(address);
    return found != survey_.nodes().end() && found->second.is_up() && !lost_.contains(address);
  }
  bool are_linked(const std::string& one, const std::string& other) const {
    return one == other ||
           (node(one).reaches(other).value_or(true) && node(other).reaches(one).value_or(true));
  }

  std::set<std::string> others_of(const Group& group) const {
    std::set<std::string> others = {group.name};
    for (const std::string& address : scene_.copies_of(group))
      if (!lost_.contains(address)) others.insert(address);
    return others;
  }
  Consequence lack_of_sentinels(std::string what, const Group& group) const {
    std::set<std::string> members = scene_.members_of(group);
    std::erase_if(members, [this](const std::string& address) { return lost_.contains(address); });
    return {std::move(what), lower_quorum(scene_, group), std::move(members)};
  }

  // Any successor may be the one that is promoted, so each must be able to serve.
  Outcome of_group(const Group& group) const {
    const bool is_replaced = lost_.contains(group.primary);
    std::vector<std::string> leaders;
    for (const std::string& address : group.nodes)
      if (is_replaced ? is_left(address) && is_successor(node(address), group)
                      : address == group.primary)
        leaders.push_back(address);
    if (leaders.empty())
      return Consequence{"no replica could take over from " + group.primary,
                         allow_promotion(scene_, group), others_of(group)};
    for (const std::string& leader : leaders) {
      if (Outcome outcome = of_copies(group, leader)) return outcome;
      if (Outcome outcome = of_sentinels(group, leader)) return outcome;
      if (Outcome outcome = of_cluster(leader, is_replaced)) return outcome;
    }
    return std::nullopt;
  }

  Outcome of_copies(const Group& group, const std::string& leader) const {
    const std::vector<std::string> voters = words_in(node(group.primary).facts.voters);
    std::int64_t replicas = 0;
    std::size_t votes = 0;
    for (const std::string& address : group.nodes) {
      const Facts& facts = node(address).facts;
      const bool is_primary = address == group.primary;
      if (!is_left(address) || (!is_primary && !node(address).is_following()) ||
          !are_linked(address, leader))
        continue;
      if (leader != group.primary && facts.has_wrong_login &&
          (address != leader || !voters.empty()))
        continue;
      replicas += address != leader;
      votes += std::ranges::count(voters, facts.voter) > 0 && (is_primary || facts.is_complete);
    }
    if (!voters.empty() && votes * 2 <= voters.size())
      return Consequence{"no majority would be left of the voters of " + group.primary,
                         {"Run three voters on three machines."},
                         others_of(group)};
    if (replicas < replicas_needed(node(leader)))
      return Consequence{leader + " would lack the replicas that min-replicas-to-write demands",
                         need_fewer_replicas(scene_, group), others_of(group)};
    if (replicas == 0 && node(leader).facts.lag_bound_ms > 0)
      return Consequence{leader + " would lack the replica that primary-max-lag demands",
                         end_refusal(scene_, leader, "NOREPLICAS primary-max-lag"),
                         others_of(group)};
    if (const auto names = users_lacking(node(leader), node(group.primary));
        leader != group.primary && !names.empty())
      return Consequence{leader + " could take over without the users of " + group.primary,
                         copy_users(scene_, group.primary, leader, names),
                         {leader}};
    if (leader != group.primary && fails_searches(node(leader)))
      return Consequence{leader + " could take over, and its searches would then fail",
                         copy_login(scene_, group, leader),
                         {leader}};
    if (leader != group.primary && is_too_small(node(leader), node(group.primary)))
      return Consequence{leader + " could take over, and would then evict keys or refuse writes",
                         end_refusal(scene_, leader, "OOM"),
                         {leader}};
    return std::nullopt;
  }

  // Whether the Sentinels that are left could elect this one to lead a failover.
  bool is_electable(const std::string& address, const Sentinels& left) const {
    const Watch& watch = *left.at(address);
    const std::int64_t votes = 1 + std::ranges::count_if(watch.sentinels, [&](const Watched& peer) {
                                 const auto its = left.find(peer.address);
                                 return its != left.end() &&
                                        node(address).reaches(peer.address) == true &&
                                        its->second->primary.address == watch.primary.address;
                               });
    return votes * 2 > std::ssize(watch.sentinels) + 1 && votes >= watch.primary.quorum &&
           watch.quorum_error.empty();
  }

  Outcome of_sentinels(const Group& group, const std::string& leader) const {
    const bool has_sentinels =
        survey_.kind() == Survey::Kind::sentinels && !group.watched_as.empty();
    if (!has_sentinels) {
      if (leader == group.primary || survey_.kind() == Survey::Kind::cluster ||
          node(leader).facts.is_in_quorum_mode)
        return std::nullopt;
      return lack_of_sentinels("no Sentinel would replace " + group.primary, group);
    }
    const auto found = sentinels_.find(group.watched_as);
    if (found == sentinels_.end())
      return lack_of_sentinels("no Sentinel would be left for " + group.name, group);
    std::size_t all = 0, reaching = 0, electable = 0;
    for (const auto& [address, watch] : found->second) {
      const bool reaches =
          watch->primary.address == group.primary && can_use(address, *watch, leader);
      all = std::max(all, watch->sentinels.size() + 1);
      const std::string& version = node(address).facts.version;  // only Banyan grants leases
      reaching += reaches && (version.empty() || version.starts_with("Banyan"));
      if (leader == group.primary || !is_electable(address, found->second)) continue;
      ++electable;
      // A Sentinel that wins the election and finds no replica delays the next one by minutes.
      if (!reaches)
        return lack_of_sentinels(fmt::format("Sentinel {} could not promote {}", address, leader),
                                 group);
    }
    if (const auto& lacking = node(leader).report.lacking_commands;
        leader != group.primary && !lacking.empty())
      return Consequence{
          fmt::format("the Sentinels would need the command {}, which {} has renamed",
                      lacking.front(), leader),
          {"Restrict commands with ACL users instead of rename-command."},
          {leader}};
    if (leader != group.primary && electable == 0)
      return lack_of_sentinels("too few Sentinels would be left to replace " + group.primary,
                               group);
    if (needs_lease(node(leader)) && reaching * 2 <= all)
      return lack_of_sentinels("too few Sentinels would be left to give a lease to " + leader,
                               group);
    return std::nullopt;
  }

  // Whether the Sentinel has a working link to the server, and has seen its present process.
  bool can_use(const std::string& sentinel, const Watch& watch, const std::string& server) const {
    return std::ranges::any_of(watch.all(), [&](const Watched& entry) {
      const bool is_it = entry.run_id.empty() ? entry.address == server
                                              : entry.run_id == node(server).facts.run_id;
      return is_it && node(sentinel).reaches(entry.address) == true &&
             (entry.is_linked || entry.address == watch.primary.address);
    });
  }

  // A primary needs most primaries to keep serving, and a replica needs their votes. The voters of
  // a shard do without them.
  Outcome of_cluster(const std::string& leader, bool is_elected) const {
    if (survey_.kind() != Survey::Kind::cluster || node(leader).facts.is_in_quorum_mode)
      return std::nullopt;
    std::set<Bytes> apart;  // primaries that could not agree that another one has failed
    for (const auto& [one, other] : cuts_)
      if (is_left(one) && is_left(other)) apart.insert({one, other});
    std::size_t all = 0, left = 0, votes = 0;
    for (const auto& [number, group] : survey_.groups()) {
      all += !group.slots.empty();
      if (group.slots.empty() || !is_left(group.primary)) continue;
      ++left;
      votes += !is_elected || (are_linked(leader, group.primary) && !apart.contains(group.primary));
    }
    if (votes * 2 > all) return std::nullopt;
    std::set<std::string> electors = {leader};
    for (const auto& [number, group] : survey_.groups())
      if (!group.slots.empty() && !lost_.contains(group.primary)) electors.insert(group.primary);
    if (left * 2 > all)
      return Consequence{leader + " could not reach enough primaries to be elected",
                         {"Open the ports of the cluster bus between all nodes."},
                         std::move(electors)};
    // A primary that has moved here at a failover has left a silent node behind.
    for (const std::string& address : lost_)
      if (const Group* const group = survey_.find_group(address)) electors.merge(others_of(*group));
    return Consequence{"the cluster would lose the majority of its primaries", move_primary_away(),
                       std::move(electors)};
  }

  // Chooses the successor whose machine has the fewest primaries.
  Remedy move_primary_away() const {
    const auto place_of = [this](const std::string& address) {
      return node(address).machine.empty() ? machine_of(address) : node(address).machine;
    };
    std::multiset<std::string> places;
    std::vector<std::string> successors;
    std::size_t here = 0;
    for (const auto& [number, group] : survey_.groups()) {
      if (group.slots.empty() || group.primary.empty()) continue;
      here += lost_.contains(group.primary);
      places.insert(place_of(group.primary));
      for (const std::string& address : group.nodes)
        if (lost_.contains(group.primary) && is_left(address) && is_successor(node(address), group))
          successors.push_back(address);
    }
    const auto load_of = [&](const std::string& address) {
      return places.count(place_of(address));
    };
    std::erase_if(successors, [&](const auto& address) { return load_of(address) + 1 >= here; });
    if (successors.empty()) return {"Run at least three shards, with primaries on three machines."};
    const std::string best = std::ranges::min(successors, {}, load_of);
    return scene_.platform.send("Move the role of a primary to another machine.",
                                {{best, {"CLUSTER", "FAILOVER"}}});
  }

  const Scene& scene_;
  const Survey& survey_;
  const Cuts& cuts_;
  const std::set<std::string>& lost_;
  std::map<std::string, Sentinels> sentinels_;  // by group
};

// The addresses of the nodes and proxies that answer, by their machine or their zone.
using Places = std::map<std::string, std::set<std::string>>;

std::pair<Places, Places> machines_and_zones(const Survey& survey,
                                             const std::set<std::string>& proxies) {
  Places machines, zones;
  std::map<std::string, std::string> zone_of_machine;
  for (const auto& [address, node] : survey.nodes()) {
    const std::string machine = node.machine.empty() ? machine_of(address) : node.machine;
    if (!node.facts.zone.empty()) zone_of_machine[machine] = node.facts.zone;
    if (node.is_up()) machines[machine].insert(address);
  }
  for (const std::string& proxy : proxies) machines[machine_of(proxy)].insert(proxy);
  for (const auto& [machine, addresses] : machines)
    for (const std::string& address : addresses) {
      const auto node = survey.nodes().find(address);
      const bool has_own = node != survey.nodes().end() && !node->second.facts.zone.empty();
      zones[has_own ? node->second.facts.zone : zone_of_machine[machine]].insert(address);
    }
  return {std::move(machines), std::move(zones)};
}

// Without Sentinels, voters or a cluster, nobody expects a failover, but replicas are still meant
// to be on other machines.
Level level_of_loss(const Survey& survey, const std::set<std::string>& lost) {
  bool has_failover = survey.kind() != Survey::Kind::servers;
  for (const auto& [address, node] : survey.nodes()) {
    if (node.state == Node::State::unreachable) return Level::unknown;
    has_failover |= node.facts.is_in_quorum_mode;
  }
  const auto loses_all_copies = [&](const auto& entry) {
    const std::vector<std::string>& copies = entry.second.nodes;
    return copies.size() > 1 &&
           std::ranges::all_of(copies, [&](const auto& each) { return lost.contains(each); });
  };
  return has_failover || std::ranges::any_of(survey.groups(), loses_all_copies) ? Level::warn
                                                                                : Level::fine;
}

}  // namespace

Resilience judge_resilience(const Scene& scene, std::span<const ProxyView> views, Findings& to) {
  const Survey& survey = scene.survey;
  std::set<std::string> proxies, other_proxies;
  for (const ProxyView& proxy : views)
    (proxy.state == ProxyView::State::up ? proxies : other_proxies).insert(proxy.address);
  other_proxies.insert(kAllProxies);
  const Cuts cuts = cuts_between_primaries(survey);
  const auto find_critical = [&](const Places& places, Code code, Bytes article) {
    std::vector<std::string> names;
    for (const auto& [name, lost] : places) {
      const Outcome outcome = !proxies.empty() && std::ranges::includes(lost, proxies)
                                  ? Consequence{"no proxy would be left",
                                                {"Run a proxy on another machine."},
                                                other_proxies}
                                  : Loss(scene, cuts, lost).outcome();
      if (!outcome) continue;
      names.push_back(name);
      const Level level = level_of_loss(survey, lost);
      to.push_back({level, code, name,
                    fmt::format("If {}{} failed, {}.", article, name, outcome->what),
                    level == Level::unknown ? "Nodes that could not be asked do not count." : "",
                    outcome->remedy, outcome->suspects});
    }
    return names;
  };
  auto [machines, zones] = machines_and_zones(survey, proxies);
  Resilience found = {.critical_machines = find_critical(machines, Code::critical_machine, "")};
  const bool has_unknown_zone = zones.erase("") > 0;
  if (zones.size() < 2) return found;
  found.knows_zones = !has_unknown_zone;
  found.critical_zones = find_critical(zones, Code::critical_zone, "zone ");
  return found;
}

}  // namespace banyan::operations

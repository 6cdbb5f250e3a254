// The ways to give a group a primary again, for the case that its former one does not return.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "operations/remedies.h"
#include "operations/slot_ranges.h"

namespace banyan::operations {
namespace {

std::string silent_servers_of(const Scene& scene, const Group& group) {
  std::vector<std::string> silent = group.nodes;
  std::erase_if(silent, [&](const std::string& address) { return scene.node(address).is_up(); });
  return fmt::format("{}", fmt::join(silent, " or "));
}

// The slots go to the primary that has the fewest.
Remedy give_up_keys(const Scene& scene, const Group& group) {
  const std::string first =
      fmt::format("No copy answers. Start {}.", silent_servers_of(scene, group));
  const Group* heir = nullptr;
  for (const auto& [number, other] : scene.survey.groups())
    if (scene.survey.leader_of(other) != nullptr &&
        (heir == nullptr || count_slots(other.slots) < count_slots(heir->slots)))
      heir = &other;
  if (scene.survey.kind() != Survey::Kind::cluster || heir == nullptr)
    return {first + " If the data are lost, start new servers, and fill them with banyan restore."};
  std::vector<Order> orders;
  for (const auto& [address, node] : scene.survey.nodes())
    for (const std::string& lost : group.nodes)
      if (node.is_up() && !scene.node(lost).id.empty())
        orders.push_back({address, {"CLUSTER", "FORGET", scene.node(lost).id}});
  client::Words taking = {"CLUSTER", "ADDSLOTSRANGE"};
  for (const auto& [from, to] : group.slots)
    taking.insert(taking.end(), {std::to_string(from), std::to_string(to)});
  orders.push_back({heir->primary, std::move(taking)});
  Remedy remedy = scene.platform.send(
      fmt::format(
          "{} Only if all of them are lost for good, give up their keys as follows. {} then "
          "serves their slots, empty, and banyan restore --slots can fill them from a backup.",
          first, heir->primary),
      std::move(orders));
  remedy.loss = Destruction{count_slots(group.slots), "slots whose keys are given up"};
  return remedy;
}

Remedy take_over(const Scene& scene, const std::string& best, Bytes majority) {
  return scene.platform.send(
      fmt::format(
          "No election can have a majority of the {0}. If the missing ones are down, and "
          "not merely cut off, let {1} take over without one. Writes that it lacks are lost.",
          majority, best),
      {{best, {"CLUSTER", "FAILOVER", "TAKEOVER"}}});
}

// The voters accept a list that lacks one voter while they run, and any other only at a start.
Remedy shrink_voters(const Scene& scene, const Group& group) {
  const auto votes = [](const Node& node) { return !node.facts.voter.empty(); };
  const std::vector<std::string> left = scene.servers_where(group, votes);
  std::vector<std::string> names;
  for (const std::string& address : left) names.push_back(scene.node(address).facts.voter);
  const std::string list = fmt::format("{}", fmt::join(names, " "));
  const std::string advice = fmt::format(
      "No election can have a majority of the voters. Start {}. If they are lost for good, ",
      silent_servers_of(scene, group));
  if (scene.platform.is_described())
    return {advice +
            (scene.platform.is_kubernetes()
                 ? "delete their claims and pods."
                 : "install their files on empty machines with the same addresses.") +
            " The new servers copy the data that are left. Acknowledged writes that only the lost "
            "ones had are then gone."};
  if (!left.empty() && left.size() + 1 == words_in(scene.node(left[0]).facts.voters).size())
    return scene.platform.set(advice + "remove them. Writes that only they had are lost.", left,
                              {"repl-voters", list});
  return {
      fmt::format("{}write `repl-voters {}` into the configuration of each server in that list, "
                  "and restart it. Writes that only the others had are lost.",
                  advice, list)};
}

Remedy order_sentinel(const Scene& scene, const Group& group, const std::string& sentinel) {
  const Watch& watch = scene.node(sentinel).report.watches.at(group.watched_as);
  if (watch.primary.flags.contains("failover_in_progress"))
    return {
        fmt::format("The Sentinel {} is attempting a failover. Wait, and ask again.", sentinel)};
  const std::int64_t left = std::ssize(scene.sentinels_of(group));
  const bool lacks_majority = left * 2 <= std::ssize(watch.sentinels) + 1;
  // The failover comes first, so that the leases stay if it is refused.
  std::vector<Order> orders = {{sentinel, {"SENTINEL", "FAILOVER", group.watched_as}}};
  for (const std::string& address : group.nodes)
    if (const Node& node = scene.node(address); lacks_majority && node.is_up() && needs_lease(node))
      orders.push_back({address, {"CONFIG", "SET", "primary-lease", "0"}});
  const Bytes lease =
      orders.size() == 1 ? "" : " It serves without a lease until you set one again.";
  return scene.platform.send(
      fmt::format(
          "{}If {} is down, and not merely cut off, have a replica promoted. Writes that it "
          "lacks are lost.{}",
          lacks_majority || left < watch.primary.quorum
              ? "Too few Sentinels are left for a majority. "
              : "",
          group.primary.empty() ? "the primary" : group.primary, lease),
      std::move(orders));
}

Remedy promote_by_hand(const Scene& scene, const Group& group, const std::string& best) {
  const Address at = parse_address(best).value_or(Address());
  std::vector<Order> orders = {{best, {"REPLICAOF", "NO", "ONE"}}};
  for (const std::string& address : group.nodes) {
    const Node& node = scene.node(address);
    if (node.is_up() && address != best)
      orders.push_back({address, {"REPLICAOF", at.host, std::to_string(at.port)}});
    if (node.is_up() && !node.facts.config_file.empty())
      orders.push_back({address, {"CONFIG", "REWRITE"}});
  }
  return scene.platform.send(
      fmt::format("If the primary is lost, promote {}, which has the most data, and send the "
                  "clients there. Start the former primary only as its replica.",
                  best),
      std::move(orders));
}

Remedy promote(const Scene& scene, const Group& group, const std::string& best) {
  const Node& successor = scene.node(best);
  const bool is_cluster = scene.survey.kind() == Survey::Kind::cluster;
  if (lacks_voters(scene, group))
    return is_cluster ? take_over(scene, best, "voters") : shrink_voters(scene, group);
  if (successor.facts.is_loading) return {fmt::format("Wait until {} has loaded its data.", best)};
  if (successor.facts.is_in_quorum_mode)
    return {"Start the voters that are missing, and mend their links. They then elect a primary.",
            {scene.platform.log(best)}};
  if (is_cluster && !count_owners(scene.survey).are_majority())
    return take_over(scene, best, "primaries");
  if (is_cluster)
    return scene.platform.send(
        fmt::format("Let {} stand for election. Writes that it lacks are lost.", best),
        {{best, {"CLUSTER", "FAILOVER", "FORCE"}}});
  const std::vector<std::string> sentinels = scene.sentinels_of(group);
  if (sentinels.empty()) return promote_by_hand(scene, group, best);
  return why_never_promoted(successor).empty() ? order_sentinel(scene, group, sentinels.front())
                                               : allow_promotion(scene, group);
}

// The keys of a silent server are known only if it has answered before.
bool lacks_most_keys(const Scene& scene, const Group& group, const Node& successor) {
  std::int64_t most = 0;
  for (const std::string& address : group.nodes)
    if (const Node& node = scene.node(address); !node.is_up())
      most = std::max(most, node.heard == 0 ? 1 : node.facts.keys);
  return successor.facts.keys * 2 < most;
}

}  // namespace

Owners count_owners(const Survey& survey) {
  Owners owners;
  for (const auto& [number, group] : survey.groups()) {
    owners.all += !group.slots.empty();
    owners.up += !group.slots.empty() && survey.leader_of(group) != nullptr;
  }
  return owners;
}

bool lacks_voters(const Scene& scene, const Group& group) {
  const auto votes = [](const Node& node) { return !node.facts.voter.empty(); };
  const std::vector<std::string> left = scene.servers_where(group, votes);
  return !left.empty() && left.size() * 2 <= words_in(scene.node(left[0]).facts.voters).size();
}

Remedy replace_primary(const Scene& scene, const Group& group) {
  const std::vector<std::string> left = scene.servers_where(group, [](auto&) { return true; });
  if (left.empty()) return give_up_keys(scene, group);
  const std::string best = std::ranges::max(left, {}, [&](const std::string& address) {
    const Node& node = scene.node(address);
    return std::pair(why_never_promoted(node).empty(), node.facts.offset);
  });
  Remedy remedy = promote(scene, group, best);
  const Node& successor = scene.node(best);
  if (successor.facts.is_loading || !lacks_most_keys(scene, group, successor)) return remedy;
  remedy.advice =
      fmt::format("{} has {}, so start {} if you can. Anything else gives up the data. {}", best,
                  successor.facts.keys == 0 ? "no keys" : "less than half of the keys",
                  silent_servers_of(scene, group), remedy.advice);
  remedy.loss = group.slots.empty()
                    ? Destruction{1, "group whose keys are given up"}
                    : Destruction{count_slots(group.slots), "slots whose keys are given up"};
  return remedy;
}

}  // namespace banyan::operations

#include <fmt/format.h>

#include <algorithm>

#include "operations/plan.h"

namespace banyan::operations {
namespace {

constexpr Duration kPromotionTime = 20s;

bool is_banyan(const Node& node) { return node.facts.version.starts_with("Banyan"); }

// The replica to be promoted, its group, and the state of the primary that it replaces.
struct Change {
  const Survey& survey;
  const std::string& address;
  const Group& group;
  bool is_primary_up;
};

void use_cluster(const Change& change, Plan& plan) {
  client::Words words = {"CLUSTER", "FAILOVER"};
  if (!change.is_primary_up) words.emplace_back("FORCE");
  plan.steps = {{.orders = {{change.address, words}}}};
  plan.effects.emplace_back("Clients of the cluster are redirected to the new primary.");
}

Result<> use_sentinels(const Change& change, Plan& plan) {
  const auto& nodes = change.survey.nodes();
  const auto find = [&](bool is_ours) {
    return std::ranges::find_if(nodes, [&](const auto& entry) {
      return entry.second.watches.contains(change.group.watched_as) && entry.second.is_up() &&
             (!is_ours || is_banyan(entry.second));
    });
  };
  auto sentinel = find(true);
  const bool is_coordinated = sentinel != nodes.end() && change.is_primary_up;
  if (sentinel == nodes.end()) sentinel = find(false);
  if (sentinel == nodes.end()) return fail("no Sentinel can be reached");
  client::Words words = {"SENTINEL", "FAILOVER", change.group.watched_as};
  if (is_coordinated) words.emplace_back("COORDINATED");
  plan.steps = {{.orders = {{sentinel->first, words}}}};
  plan.effects.emplace_back("Clients that ask the Sentinels find the new primary by themselves.");
  if (change.group.nodes.size() > 2)
    plan.effects.emplace_back(
        "The Sentinels choose which replica to promote, and may choose a different one.");
  if (!is_coordinated && change.is_primary_up)
    plan.effects.emplace_back("The most recent writes may be lost.");
  return {};
}

void use_servers(const Change& change, Plan& plan) {
  const Address to = *parse_address(change.address);
  const std::string port = std::to_string(to.port);
  std::vector<Order>& orders = plan.steps.emplace_back().orders;
  if (change.is_primary_up) {
    orders = {{change.group.primary, {"FAILOVER", "TO", to.host, port, "TIMEOUT", "10000"}}};
  } else {
    orders = {{change.address, {"REPLICAOF", "NO", "ONE"}}};
    for (const std::string& other : change.group.nodes)
      if (other != change.address && change.survey.nodes().at(other).is_up())
        orders.push_back({other, {"REPLICAOF", to.host, port}});
    plan.effects.push_back(
        fmt::format("If {0} comes back, it will be a second primary. Do not start it until its "
                    "configuration contains `replicaof {1} {2}`.",
                    change.group.primary, to.host, port));
  }
  std::vector<Order>& rewrites = plan.steps.emplace_back().orders;
  for (const std::string& each : change.group.nodes)
    if (change.survey.nodes().at(each).is_up()) rewrites.push_back({each, {"CONFIG", "REWRITE"}});
  plan.effects.emplace_back(
      "The servers write their new roles to their configuration files, so that a restart keeps "
      "them.");
  plan.effects.push_back(change.survey.listed().contains(change.group.name)
                             ? "The proxies find the new primary by themselves."
                             : fmt::format("Clients must be configured with the new address, "
                                           "because {} will refuse their writes.",
                                           change.group.primary));
}

}  // namespace

Progress look_at_promotion(const Survey& survey, const Promotion& promotion) {
  const Group* group = survey.find_group(promotion.to);
  if (group == nullptr) return {.text = "Waiting for " + promotion.to + "."};
  const std::string& now = group->primary;
  if (now.empty() || now == promotion.from || !survey.nodes().at(now).is_up())
    return {.text = "Waiting for the new primary."};
  return {.state = Progress::State::done, .text = now + " is the primary."};
}

Result<Plan> plan_promotion(const Survey& survey, const std::string& address) {
  const auto node = survey.nodes().find(address);
  if (node == survey.nodes().end()) return fail("there is no node " + address);
  const auto group = survey.groups().find(node->second.group);
  if (group == survey.groups().end() || !node->second.facts.is_replica)
    return fail(address + " is not a replica");
  if (!node->second.is_up()) return fail(address + " cannot be reached");
  const std::string& primary = group->second.primary;
  if (primary.empty()) return fail(group->second.name + " has no known primary");
  const Change change{.survey = survey,
                      .address = address,
                      .group = group->second,
                      .is_primary_up = survey.nodes().at(primary).is_up()};
  Plan plan{.title = fmt::format("Promote {} to replace {}", address, primary),
            .promotion = Promotion{.from = primary, .to = address},
            .timeout = kPromotionTime};
  if (change.is_primary_up) {
    plan.effects.push_back(primary +
                           " becomes a replica of the new primary. Writes are paused briefly.");
  } else {
    plan.effects.push_back(fmt::format(
        "{} does not answer, so any writes that {} has not received are lost.", primary, address));
  }
  if (survey.kind() == Survey::Kind::cluster) {
    use_cluster(change, plan);
  } else if (survey.kind() == Survey::Kind::servers || change.group.watched_as.empty()) {
    use_servers(change, plan);
  } else {
    TRY_DO(use_sentinels(change, plan));
  }
  return plan;
}

}  // namespace banyan::operations

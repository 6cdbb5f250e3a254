#include "programs/dashboard/slots/server_list.h"

#include <algorithm>

namespace banyan::dashboard::slots {
namespace {

// During a planned handover, the polls may see two primaries for this long.
constexpr UnixMs kHandoverMs = 3'000;

// Returns whether a server of the group claims the role of its primary, and is known to be wrong.
bool is_replaced(const Node& node, const Node& primary, const Group& group) {
  if (node.facts.is_replica || node.facts.run_id == primary.facts.run_id) return false;
  if (!node.is_up()) return true;
  // Of two primaries, the newer one is accepted only if the Sentinels name it. If they name the
  // older one, they may be about to switch, so the newer one is not dropped.
  if (!group.watched_as.empty()) return primary.primary_since > node.primary_since;
  return node.primary_since > primary.primary_since + kHandoverMs &&
         node.heard > node.primary_since + kHandoverMs;
}

}  // namespace

std::vector<std::string> servers_to_list(const Survey& survey, const std::string& name) {
  std::vector<std::string> servers = survey.listed().at(name);
  const auto& nodes = survey.nodes();
  const auto found = std::ranges::find_if(
      survey.groups(), [&](const auto& each) { return each.second.name == name; });
  if (found == survey.groups().end() || found->second.primary.empty()) return servers;
  const Group& group = found->second;
  const Node& primary = nodes.at(group.primary);
  const bool is_followed = std::ranges::any_of(group.nodes, [&](const std::string& address) {
    return nodes.at(address).is_up() && nodes.at(address).facts.primary == group.primary;
  });
  if (!primary.is_member && !is_followed) return servers;
  std::erase_if(servers, [&](const std::string& address) {
    if (!primary.is_up()) return false;
    const auto node = nodes.find(survey.known_as(address));
    if (node == nodes.end()) return true;
    if (node->second.group == 0) return false;  // it has not answered yet
    return node->second.group != found->first || is_replaced(node->second, primary, group);
  });
  for (const std::string& address : group.nodes) {
    const Node& node = nodes.at(address);
    const bool is_listed = std::ranges::any_of(
        servers, [&](const std::string& each) { return survey.known_as(each) == address; });
    if (!is_listed && node.heard != 0 && (node.facts.is_replica || address == group.primary))
      servers.push_back(address);
  }
  return servers;
}

}  // namespace banyan::dashboard::slots

// What follows from the state of a single node (survey.h).
#include "base/number.h"
#include "operations/survey.h"

namespace banyan::operations {

bool Node::is_full() const {
  if (!is_up()) return refuses_login && error.contains(kNoRoomForClients);
  if (trial_error.contains(kNoRoomForClients)) return true;
  const std::size_t followers = facts.replicas.size() + facts.relays.size();
  return facts.clients_max > 0 &&
         facts.clients + static_cast<std::int64_t>(followers) >= facts.clients_max;
}

std::optional<bool> Node::reaches(const std::string& address) const {
  if (facts.link_error(address) != nullptr) return false;
  const auto found = links.find(address);
  return found == links.end() ? std::nullopt : std::optional(found->second);
}

std::set<std::string> Node::missed_peers() const {
  std::set<std::string> peers;
  for (const Facts::LinkError& failure : facts.link_errors) peers.insert(failure.peer);
  for (const auto& [peer, works] : links)
    if (!works) peers.insert(peer);
  return peers;
}

std::string machine_of(const std::string& address) { return address.substr(0, address.rfind(':')); }

Bytes why_never_promoted(const Node& node) {
  if (node.facts.priority == 0) return "has replica-priority 0";
  if (node.has_no_failover) return "has cluster-replica-no-failover set";
  if (node.facts.is_in_quorum_mode && node.facts.voter.empty()) return "is not a voter";
  return {};
}

bool needs_lease(const Node& node) {
  return node.facts.needs_lease || parse_int(node.report.setting("primary-lease")).value_or(0) > 0;
}

}  // namespace banyan::operations

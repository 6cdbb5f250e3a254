#include "sim/worlds/sentinel/sentinel_leases.h"

#include <fmt/format.h>

#include "protocols/sentinel/lease.h"

namespace banyan::sim {

using namespace sentinel;

void LeaseChecker::hear(const SentinelHost& host, const Action& action) {
  const Group& group = host.group();
  const auto* sent = std::get_if<Send>(&action);
  // If the order replaces a healthy primary, Sentinels need not have turned against it.
  if (sent && sent->words[0] == "SLAVEOF" && sent->words[1] == "NO" && must_have_turned(group)) {
    const Peer& chosen = group.promoted() ? *group.promoted() : group.primary;  // takes it back
    orders_[host_of(chosen.address)] = group.failover.voted_at + kTurnedFor;
  }
  const auto* event = std::get_if<Announce>(&action);
  if (!event || (event->name != "+promoted-slave" && event->name != "+role-taken-back")) return;
  const HostId promoted = host_of(group.current_primary());
  promotion_ = {promoted, std::exchange(orders_[promoted], Instant{})};
}

void LeaseChecker::note_ways(const DataNode::All& data,
                             const std::vector<std::unique_ptr<SentinelHost>>& sentinels) {
  for (const auto& node : data)
    for (const auto& each : sentinels)
      for (const auto& way : {std::pair(node->host(), each->host()), {each->host(), node->host()}})
        if (wires_.is_open(way.first, way.second)) open_at_[way] = scheduler_.now();
}

std::string LeaseChecker::look(const DataNode::All& data,
                               const std::vector<std::unique_ptr<SentinelHost>>& sentinels) {
  note_ways(data, sentinels);
  const Instant now = scheduler_.now();
  HostId before = 0;
  for (const auto& node : data) {
    if (!node->acknowledges() || node->is_heir()) continue;
    const HostId host = node->host();
    if (before != 0) return fmt::format("{} and {} acknowledge writes", before, host);
    before = host;
    if (promotion_.host != host && now < promotion_.holds_until)
      return fmt::format("{} acknowledges though {} was promoted", host, promotion_.host);
    const Duration most = node->leadership().length();
    const auto in_touch = std::ranges::count_if(sentinels, [&](const auto& each) {
      return now - open_at_[{host, each->host()}] <= most &&
             now - open_at_[{each->host(), host}] <= most;
    });
    if (static_cast<std::size_t>(in_touch) < quorum::majority(sentinels.size()))
      return fmt::format("{} acknowledges, and is cut off from its Sentinels", host);
  }
  return {};
}

}  // namespace banyan::sim

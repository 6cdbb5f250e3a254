#include "node/cluster/data_status.h"

#include <algorithm>

#include "node/replication/replication.h"

namespace banyan::node {

void DataStatus::follow(const cluster::NodeId& primary) {
  if (source_ != primary) is_whole_ = is_loaded_ = false;
  source_ = primary;
}

cluster::DataSeen DataStatus::look() {
  using LinkState = replication::ReplicaLink::State;
  Node& node = member_.node();
  const Replication& replication = node.replication();
  // Other nodes interpret 0 as "has no data yet".
  const auto offset =
      std::max<std::uint64_t>(1, static_cast<std::uint64_t>(node.log().next().bytes()));
  cluster::DataSeen seen{.offset = offset, .is_whole = true};
  if (!replication.is_replica()) {
    // In quorum mode the voters of the shard decide whose data count.
    seen.is_behind = node.policy().standing == dispatch::Standing::behind &&
                     !node.settings().replication.needs_quorum();
    for (const auto& [address, history] : node.replication().guardian().successors())
      for (const auto& [id, other] : member_.state().nodes)
        if (other.address.host == address.host &&
            other.address.client_port(node.settings().tls.replication) == address.port)
          seen.successors.push_back(id);
    if (const BoundedLag& lag = replication.bounded_lag(); lag.core().bound() > Duration{})
      seen.lag = {.bound = lag.core().bound(),
                  .floor = lag.floor().value_or(quorum::Position{}),
                  .replicas_within = lag.replicas_within()};
    return seen;
  }
  seen.primary = source_;
  const Worker::Inside inside(node.main_worker());
  seen.history = node.log_history().describe_alone();
  // A former primary that refuses a worse copy has the shard's data, though it has never synced.
  const bool keeps_own = !is_whole_ && replication.upstream().link().safekeeping().refusal();
  seen.is_whole = is_whole_ || is_loaded_ || keeps_own;
  const replication::ReplicaLink& link = replication.upstream().link();
  seen.is_syncing = link.state() == LinkState::awaiting_snapshot ||
                    link.state() == LinkState::receiving_snapshot ||
                    link.state() == LinkState::loading_snapshot;
  const Instant time = member_.now().instant;
  seen.has_claim = link.safekeeping().claims(time);
  seen.silence = time - link.down_since().value_or(link.last_io());
  if (std::exchange(offset_seen_, offset) != offset) fed_at_ = time;
  // If the data come from another replica, its link stays up while our primary is silent, but
  // brings nothing new. In an idle cluster it brings only the primary's pings.
  if (member_.state().fed_by != source_ && !link.down_since())
    seen.silence = std::max<Duration>(
        0s, time - std::min(fed_at_, link.last_io()) - node.settings().replication.ping_period);
  if (is_loaded_ || keeps_own) seen.silence = cluster::kNeverHeard;
  return seen;
}

}  // namespace banyan::node

#include "node/replication/replica_reads.h"

#include "node/log/log_history.h"

namespace banyan::node {

namespace {

replication::Freshness::Link freshness_link(replication::ReplicaLink::State state) {
  using LinkState = replication::ReplicaLink::State;
  using Link = replication::Freshness::Link;
  if (state == LinkState::streaming) return Link::streams;
  const bool copies = state == LinkState::awaiting_snapshot ||
                      state == LinkState::receiving_snapshot ||
                      state == LinkState::loading_snapshot;
  return copies ? Link::copies : Link::other;
}

bool holds_any_key(store::Keyspace& keyspace) {
  for (unsigned number = 0; number < keyspace.database_count(); ++number)
    if (keyspace.database(number).size() > 0) return true;
  return false;
}

}  // namespace

// The freshness deadline is also maintained on a primary, so that it applies from the moment when
// this node becomes a replica.
void publish_freshness(Node& node, Upstream& upstream) {
  replication::Freshness& freshness = upstream.freshness();
  freshness.on_link(upstream.link().primary(), freshness_link(upstream.link().state()));
  dispatch::Policy& policy = node.policy();
  const Duration lag_max = node.settings().replication.replica_max_lag;
  const Loop& loop = node.main_worker().loop();
  const Instant until = lag_max == 0ms
                            ? Instant::max()
                            : freshness.fresh_until(std::max(lag_max, LogHistory::kLagMaxMin),
                                                    loop.now(), loop.unix_ms());
  if (policy.fresh_until.load(std::memory_order_relaxed) != until) policy.fresh_until = until;
  const bool lacks_data = freshness.lacks_data([&] { return holds_any_key(node.keyspace()); });
  if (policy.lacks_data != lacks_data)
    node.main_worker().alone([&] { policy.lacks_data = lacks_data; });
  if (policy.failed_write != upstream.link().fault())
    node.main_worker().alone([&] { policy.failed_write = upstream.link().fault(); });
}

std::optional<UnixMs> mark_of_data(Node& node, const Upstream& upstream) {
  if (upstream.link().primary()) return upstream.freshness().mark();
  if (node.settings().replication.replica_max_lag == 0ms) return std::nullopt;
  return node.env().unix_ms();
}

}  // namespace banyan::node

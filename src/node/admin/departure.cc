#include "node/admin/departure.h"

#include <algorithm>

#include "node/clients/worker.h"
#include "node/replication/replication.h"
#include "node/stored_settings.h"

namespace banyan::node {
namespace {

constexpr Duration kElectionTime = 1500ms;  // for the Sentinels, until their order arrives
// A primary cannot hand over without a lease, which Sentinels withhold just after their start.
constexpr Duration kLeaseTime = 3s;

}  // namespace

bool Departure::has_successor() const {
  Replication& ours = node_.replication();
  return !ours.is_replica() && ours.lease().has_sentinel() &&
         std::ranges::any_of(ours.replicas().all(), [](const auto& each) {
           return each.second->core().state() == replication::ReplicaFeed::State::online;
         });
}

void Departure::announce(bool is_leaving) {
  const Worker::Inside inside(node_.main_worker());
  node_.main_worker().alone([&] { node_.replication().failover().set_wanted(is_leaving); });
  node_.on_role();
}

void Departure::begin(Task over) {
  const bool is_repeated = over_ != nullptr;
  if (is_repeated) end();
  if (is_repeated || node_.settings().process.shutdown_timeout == 0s || !has_successor())
    return over();
  node_.logger().notice("Asking the Sentinels to promote a replica before shutting down.");
  over_ = std::move(over);
  begun_at_ = asked_at_ = node_.main_worker().loop().now();
  announce(!node_.policy().lease.is_over(begun_at_));
}

void Departure::tick() {
  if (!over_) return;
  const Instant now = node_.main_worker().loop().now();
  const Replication& ours = node_.replication();
  if (ours.failover().core().is_on()) {
    if (now - begun_at_ >= node_.settings().process.shutdown_timeout) end();
    return;
  }
  const bool has_lease = !node_.policy().lease.is_over(now);
  if (!has_lease && now - begun_at_ < kLeaseTime && has_successor()) asked_at_ = now;
  if (ours.is_replica() || now - asked_at_ >= kElectionTime) return end();
  // The Sentinels try once for each announcement, so it is withdrawn while they would be refused.
  if (has_lease != ours.failover().is_wanted()) return announce(has_lease);
  node_.on_role();  // a Sentinel that was connecting has missed the announcement
}

void Departure::end() {
  announce(false);
  Task over = std::exchange(over_, nullptr);
  const bool is_replica = node_.replication().is_replica();
  if (!is_replica)
    node_.logger().warning("No replica has taken over. This server shuts down as the primary.");
  if (!is_replica || node_.config().file().empty()) return over();
  // The Sentinels' CONFIG REWRITE may come too late, and the server would return as a primary.
  const Worker::Inside inside(node_.main_worker());
  store_settings(node_, {}, [this, over = std::move(over)](const Result<>& written) mutable {
    if (!written)
      node_.logger().warning("Could not save the new role in the configuration file: {}",
                             written.error().describe());
    over();
  });
}

}  // namespace banyan::node

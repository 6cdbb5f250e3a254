#include "node/admin/departure.h"

#include <algorithm>

#include "node/clients/worker.h"
#include "node/replication/replication.h"

namespace banyan::node {
namespace {

constexpr Duration kElectionTime = 1500ms;  // for the Sentinels, until their order arrives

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
  begun_at_ = node_.main_worker().loop().now();
  announce(true);
}

void Departure::tick() {
  if (!over_) return;
  const Duration waited = node_.main_worker().loop().now() - begun_at_;
  const Replication& ours = node_.replication();
  const bool goes_on = ours.failover().core().is_on()
                           ? waited < node_.settings().process.shutdown_timeout
                           : !ours.is_replica() && waited < kElectionTime;
  if (!goes_on) return end();
  // A Sentinel that was connecting has missed the first announcement.
  if (!ours.failover().core().is_on()) node_.on_role();
}

void Departure::end() {
  announce(false);
  if (!node_.replication().is_replica()) {
    node_.logger().warning("No replica has taken over. This server shuts down as the primary.");
  } else if (!node_.config().file().empty()) {
    // The Sentinels' CONFIG REWRITE may come too late, and the server would return as a primary.
    if (const Result<> written = node_.config().rewrite(node_.env().files()); !written)
      node_.logger().warning("Could not save the new role in the configuration file: {}",
                             written.error().describe());
  }
  std::exchange(over_, nullptr)();
}

}  // namespace banyan::node

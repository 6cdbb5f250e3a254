#include "client/subscriptions.h"

#include <utility>

#include "topology/keyspace_events.h"

namespace banyan::client {

// In a cluster, every node receives the messages of all nodes. Servers in a ring do not.
std::vector<Place> find_channel_places(const Router& router, Subscriber::Way way, Bytes name) {
  using Way = Subscriber::Way;
  if (router.has_one_group() || (router.is_cluster() && way != Way::shard)) return {kAnywhere};
  const bool comes_from_all =
      way == Way::pattern || (way == Way::channel && topology::is_event_channel(name));
  if (comes_from_all && !router.deployment().has_slots()) return router.all_places();
  return {router.place_of_channel(name)};
}

std::unique_ptr<Subscriber> make_subscriber(Loop& loop, const Router& router, Place place,
                                            Subscriber::OnMessage on_message) {
  auto subscriber = std::make_unique<Subscriber>(
      loop, router.deployment().login, [&router, place] { return router.watch_primary_at(place); },
      std::move(on_message));
  subscriber->follow([&router, place](const Address& address) {
    return place == kAnywhere && router.is_primary(address);
  });
  return subscriber;
}

}  // namespace banyan::client

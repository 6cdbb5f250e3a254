#include "node/cluster/slot_routes.h"

#include <fmt/format.h>

#include <map>

#include "node/clients/all_workers.h"
#include "node/clients/worker.h"
#include "node/cluster/endpoints.h"

namespace banyan::node {
namespace {

// Collects the places of nodes, as clients are told of them.
class Places {
 public:
  Places(dispatch::SlotMap& map, config::EndpointType preferred)
      : map_(map), preferred_(preferred) {}

  dispatch::SlotMap::Place of(const cluster::Node& node) {
    const auto [known, is_new] =
        places_.emplace(node.id, static_cast<dispatch::SlotMap::Place>(map_.places.size()));
    if (!is_new) return known->second;
    const auto place_for = [&](bool uses_ipv6) {
      return fmt::format("{}:{}", endpoint(node, preferred_, uses_ipv6),
                         port_for_clients(node.address, node.labels, false));
    };
    map_.places.push_back(place_for(false));
    map_.tls_ports.push_back(port_for_clients(node.address, node.labels, true));
    if (place_for(true) != map_.places.back()) map_.ipv6_places[known->second] = place_for(true);
    return known->second;
  }

 private:
  dispatch::SlotMap& map_;
  const config::EndpointType preferred_;
  std::map<cluster::NodeId, dispatch::SlotMap::Place> places_;
};

}  // namespace

dispatch::SlotMap SlotRoutes::draw() const {
  using cluster::Slot;
  const cluster::State& state = member_.state();
  const config::Cluster& settings = member_.node().settings().cluster;
  const cluster::Node& me = state.self();
  dispatch::SlotMap map;
  Places places(map, settings.preferred_endpoint);
  map.self = places.of(me);
  // Stale keys are no copy of the primary's data, so READONLY does not help a client here.
  if (const cluster::Node* primary = state.find(me.primary);
      primary != nullptr && retirement_.slots().empty())
    map.primary = places.of(*primary);
  for (const auto& [id, node] : state.nodes) {
    if (node.slots.empty()) continue;
    const dispatch::SlotMap::Place place = places.of(node);
    for (const auto [first, last] : node.slots.ranges()) map.assign(first, last, place);
  }
  // A replica has no keys that a client could use with ASKING.
  for (const cluster::OpenSlot& open : state.open_slots)
    if (const cluster::Node* other = state.find(open.other);
        other && (me.is_primary() || !open.is_importing))
      map.open_slots.emplace(open.slot,
                             dispatch::SlotMap::OpenSlot{open.is_importing, places.of(*other)});
  if (state.grant && !shows_granted_)
    state.grant->slots.for_each([&](Slot slot) {
      if (me.slots.has(slot)) map.owners[slot] = 0;  // unassigned until the target claims it
    });
  if (const auto& adopted = state.adopted)  // not ours to serve yet
    if (const cluster::Node* source = state.find(adopted->from))
      adopted->slots.for_each([&](Slot slot) { map.owners[slot] = places.of(*source); });
  migrations_.target().slots().for_each([&](Slot slot) { map.arriving.set(slot); });
  migrations_.leaving().for_each([&](Slot slot) { map.leaving.set(slot); });
  map.is_ok = me.is_primary() ? member_.core().serves() : state.is_ok;
  map.rises = member_.core().rises(member_.now().instant);
  map.awaits_lease = member_.core().awaits_answers();
  map.reads_when_down = settings.reads_when_down;
  map.messages_when_down = settings.sharded_pubsub_when_down;
  map.mixes_slots = settings.mixed_slots;
  return map;
}

// The clock is read after the change, so no worker can find the old lease over without our notice.
void SlotRoutes::extend_lease() {
  Node& node = member_.node();
  const Instant until = member_.state().serves_until();
  const Instant before = node.shared().routes.extend_lease(until);
  if (until > before && node.shared().routes.map().awaits_lease &&
      before <= node.env().main_loop().precise_now())
    retry_paused_clients(node);
}

void SlotRoutes::refresh() {
  Node& node = member_.node();
  dispatch::Routes& routes = node.shared().routes;
  const cluster::State& state = member_.state();
  extend_lease();
  const Basis basis{state.promises.last(),       state.is_ok,
                    member_.core().serves(),     member_.core().rises(member_.now().instant),
                    state.adopted.has_value(),   member_.core().awaits_answers(),
                    !retirement_.slots().empty()};
  if (basis == basis_) return;
  basis_ = basis;
  dispatch::SlotMap map = draw();
  if (map == routes.map()) return;
  const bool have_waited = routes.map().rises || routes.map().awaits_lease;
  node.main_worker().dispatcher().change_alone([&] {
    routes.set(std::move(map));
    redirect_clients(node);
    if (have_waited) retry_paused_clients(node);
  });
}

}  // namespace banyan::node

#include "node/cluster/site_view.h"

namespace banyan::node {

void SiteView::refresh() {
  ActiveSite& site = member_.node().active_site();
  if (!site.is_on()) return;
  if (!told_) site.set_nodes([this] { return nodes(); });
  const cluster::State& state = member_.state();
  const cluster::Node& me = state.self();
  const cluster::SlotSet adopted = state.adopted ? state.adopted->slots : cluster::SlotSet();
  const std::tuple now(me.is_primary(), me.slots, me.released, adopted, target_.slots());
  if (std::exchange(told_, now) == now) return;
  const active::Slots owned = site_slots(me.slots);
  site.set_slots({.owned = owned,
                  .served = owned.without(site_slots(me.released)).without(site_slots(adopted)),
                  .importing = site_slots(target_.slots())},
                 me.is_primary());
}

std::vector<SiteNode> SiteView::nodes() const {
  const bool uses_tls = member_.node().settings().tls.replication;
  std::vector<SiteNode> all;
  for (const auto& [id, node] : member_.state().nodes) {
    const bool is_me = id == member_.state().id;
    if (!is_me && (node.address.host.empty() || node.has(cluster::kHandshake))) continue;
    all.push_back({is_me ? "" : node.address.host,
                   static_cast<std::uint16_t>(node.address.client_port(uses_tls)),
                   site_slots(node.slots)});
  }
  return all;
}

}  // namespace banyan::node

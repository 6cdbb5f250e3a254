// INFO links: the links of this node that are failing.
#include "base/link_error.h"
#include "node/active/active_site.h"
#include "node/admin/info_sections.h"
#include "node/clients/worker.h"
#include "node/cluster/cluster_driver.h"
#include "node/replication/replication.h"
#include "node/sentinel/sentinel_driver.h"

namespace banyan::node {

namespace {

void add_links_of_sentinel(const sentinel::Sentinel& core, std::vector<FailingLink>& links) {
  const auto add = [&](const sentinel::Group& group, const sentinel::Peer& peer) {
    if (!peer.health.error.is_set()) return;
    const sentinel::Address address = core.self().told(peer.address);
    links.push_back({"sentinel", replication::format_address(address.host, address.port),
                     group.settings.name, peer.health.error});
  };
  // The primaries come first, because the number of lines is limited.
  for (const sentinel::Group& group : core.groups()) add(group, group.primary);
  for (const sentinel::Group& group : core.groups()) {
    for (const sentinel::Peer& peer : group.replicas) add(group, peer);
    for (const sentinel::Peer& peer : group.sentinels) add(group, peer);
  }
}

// A peer is named by its port for clients, as everywhere else.
void add_links_of_bus(const cluster::State& state, bool with_tls, std::vector<FailingLink>& links) {
  for (const auto& [id, peer] : state.nodes) {
    if (!peer.link_error.is_set()) continue;
    const int port = peer.address.client_port(with_tls);
    const int shown = port != 0 ? port : peer.address.client_port(!with_tls);
    links.push_back(
        {"bus", replication::format_address(peer.address.host, shown), "", peer.link_error});
  }
}

}  // namespace

std::string links_info(Node& node) {
  std::vector<FailingLink> links;
  const replication::ReplicaLink& upstream = node.replication().upstream().link();
  if (const auto& primary = upstream.primary(); primary && upstream.trouble().error().is_set())
    links.push_back({"replica", replication::format_address(primary->host, primary->port), "",
                     upstream.trouble().error()});
  for (const SitePeer& site : node.active_site().peers())
    if (site.failing().error.is_set()) links.push_back(site.failing());
  if (SentinelDriver* const driver = node.sentinel())
    add_links_of_sentinel(driver->sentinel(), links);
  if (const ClusterDriver* const driver = node.cluster_driver())
    add_links_of_bus(driver->core().state(), node.settings().tls.cluster, links);
  return link_error_lines(links, node.main_worker().loop().now());
}

}  // namespace banyan::node

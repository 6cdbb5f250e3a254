#include "node/cluster/core_settings.h"

#include "node/replication/replication.h"
#include "node/search/search_driver.h"

namespace banyan::node {
namespace {

constexpr int kBusPortDistance = 10000;

// An operator who has chosen a timeout wants no failover before it.
bool has_default_timeout(Node& node) {
  return node.settings().cluster.node_timeout == config::Cluster{}.node_timeout &&
         !node.config().is_given("cluster-node-timeout");
}

}  // namespace

// In a shard with repl-ack-mode quorum only a voter may take over. A replica that is not in that
// mode itself knows such a shard by its replication id.
bool may_take_over(Node& node) {
  const config::Settings& s = node.settings();
  if (s.cluster.replica_no_failover || s.replication.priority == 0 ||
      !node.policy().failed_write.empty() || node.policy().loading)
    return false;
  if (s.replication.needs_quorum()) return node.replication().quorum().is_voter();
  return quorum::epoch_of(node.log_history().now().id.text()) == 0;
}

// Among replicas with equal data, one that cannot search yet comes last.
int priority_of(Node& node) {
  const Worker::Inside inside(node.main_worker());
  return node.policy().is_replica && !node.search().readiness()
             ? std::numeric_limits<int>::max()
             : static_cast<int>(node.settings().replication.priority);
}

int bus_port_of(Node& node) {
  const config::Settings& s = node.settings();
  if (s.cluster.port != 0) return s.cluster.port;
  return (s.tls.cluster ? s.tls.port : node.listening_port()) + kBusPortDistance;
}

cluster::Settings core_settings_of(Node& node) {
  const config::Cluster& s = node.settings().cluster;
  const int port = node.settings().network.port != 0 ? node.listening_port() : 0;
  const int tls_port = node.settings().tls.port;
  return {
      .node_timeout = s.node_timeout,
      .watches = has_default_timeout(node),
      .ping_pause = s.ping_interval,
      .ban = s.blacklist_ttl,
      .handover_timeout = s.manual_failover_timeout,
      .validity_factor = s.replica_validity_factor,
      .migration_barrier = static_cast<std::size_t>(s.migration_barrier),
      .migrates_replicas = s.replica_migration,
      .stays_in_shard = node.settings().replication.needs_quorum(),
      .needs_full_coverage = s.require_full_coverage,
      .no_failover = !may_take_over(node),
      .priority = priority_of(node),
      .announced = {.host = s.announce_ip,
                    .port = s.announce_port != 0 ? s.announce_port : port,
                    .tls_port = s.announce_tls_port != 0 ? s.announce_tls_port : tls_port,
                    .bus_port = s.announce_bus_port != 0 ? s.announce_bus_port : bus_port_of(node)},
      .labels = {.hostname = s.announce_hostname,
                 .node_name = s.announce_human_nodename,
                 .zone = node.settings().process.availability_zone,
                 .client_ipv4 = s.announce_client_ipv4,
                 .client_ipv6 = s.announce_client_ipv6,
                 .client_port = s.announce_client_port,
                 .client_tls_port = s.announce_client_tls_port}};
}

}  // namespace banyan::node

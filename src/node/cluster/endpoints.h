// How the nodes of a cluster are announced to clients: by address, by name, or not at all.
//
// Threads   None; pure functions.
#pragma once

#include <string>

#include "config/settings.h"
#include "protocols/cluster/state.h"

namespace banyan::node {

// The node's address, or the one that it announces to clients of IPv4 or IPv6.
inline const std::string& client_host(const cluster::Address& address,
                                      const cluster::Labels& labels, bool uses_ipv6) {
  const std::string& announced = uses_ipv6 ? labels.client_ipv6 : labels.client_ipv4;
  return announced.empty() ? address.host : announced;
}

// The node's port, or the one that it announces to clients.
inline int port_for_clients(const cluster::Address& address, const cluster::Labels& labels,
                            bool uses_tls) {
  const int announced = uses_tls ? labels.client_tls_port : labels.client_port;
  return announced != 0 ? announced : address.client_port(uses_tls);
}

// What cluster-preferred-endpoint-type says.
inline std::string endpoint(const cluster::Node& node, config::EndpointType preferred,
                            bool uses_ipv6) {
  switch (preferred) {
    case config::EndpointType::ip:
      return client_host(node.address, node.labels, uses_ipv6);
    case config::EndpointType::hostname:
      return node.labels.hostname.empty() ? "?" : node.labels.hostname;
    case config::EndpointType::unknown_endpoint:
      return "";
  }
  return "";
}

}  // namespace banyan::node

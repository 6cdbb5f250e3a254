// StatusPages: what a node tells monitoring over HTTP, on `metrics-port`: /metrics for Prometheus,
// /health for load balancers, and /alive for supervisors.
//
// Threads   The main loop's.
// Failure   open() returns that an address could not be bound; then no page is served.
#pragma once

#include <functional>

#include "http/server.h"
#include "node/clients/listeners.h"
#include "node/node.h"

namespace banyan::node {

class StatusPages {
 public:
  // `is_refused`: protected mode keeps this address out, as a client would be.
  using IsRefused = std::function<bool(const Address&)>;
  StatusPages(Node& node, IsRefused is_refused);

  // Listens as the settings say, and no longer as they said before.
  Result<> open();

 private:
  http::Response answer(const http::Request& request, const Address& peer);

  Node& node_;
  IsRefused is_refused_;
  http::Server server_;
  Listeners listeners_;
};

}  // namespace banyan::node

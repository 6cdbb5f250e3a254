// StatusPages: what a proxy tells monitoring over HTTP: /metrics for Prometheus, /health for load
// balancers, and /alive, which asks the workers and no server, for a virtual address.
//
// Threads   The main loop's. Destroyed after Env::run(), before the Proxy.
// Failure   start() says why it cannot listen.
#pragma once

#include "http/server.h"
#include "programs/proxy/core/proxy.h"

namespace banyan::proxy {

class StatusPages {
 public:
  StatusPages(Env& env, Proxy& proxy);
  StatusPages(const StatusPages&) = delete;
  StatusPages& operator=(const StatusPages&) = delete;

  Result<> start(const Address& at);

 private:
  void answer(const http::Request& request, http::Server::Answer answer);

  Env& env_;
  Proxy& proxy_;
  http::Server server_;
  std::unique_ptr<Listener> listener_;
};

}  // namespace banyan::proxy

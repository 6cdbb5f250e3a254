// StatusPages: the proxy's HTTP pages for monitoring. /metrics is for Prometheus, and /health is
// for load balancers. /alive checks only the workers and no server, and is meant for a virtual IP
// address.
//
// Threads   Only the main loop's thread uses it. It is destroyed after Env::run() has returned, and
//           before the Proxy.
// Failure   start() reports why it cannot listen.
#pragma once

#include "http/server.h"
#include "programs/proxy/sessions/proxy.h"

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

// StatusPages: /metrics, /health and /alive of a relay.
//
// Threads   The main loop's thread.
// Failure   start() fails if the address cannot be used.
#pragma once

#include "http/server.h"
#include "programs/relay/relay.h"

namespace banyan::relay {

class StatusPages {
 public:
  StatusPages(Loop& loop, const Relay& relay);

  Result<> start(const Address& at);

 private:
  http::Response answer(const http::Request& request) const;
  std::vector<std::string> problems() const;
  http::Response health() const;
  std::string metrics() const;

  Loop& loop_;
  const Relay& relay_;
  http::Server server_;
  std::unique_ptr<Listener> listener_;
};

}  // namespace banyan::relay

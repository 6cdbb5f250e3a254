// StatisticsPort: sends the statistics of a Proxy to every peer that connects, as Twemproxy does.
// It writes a JSON object, without HTTP, and closes the connection.
//
// Invariants   A response means that every worker has just responded. Health checks rely on that.
// Threads      Only the main loop's thread uses it. It is destroyed after Env::run() has returned,
//              and before the Proxy.
// Failure      start() reports why it cannot listen. Peers that take too long are disconnected.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "programs/proxy/sessions/proxy.h"

namespace banyan::proxy {

class StatisticsPort {
 public:
  StatisticsPort(Env& env, Proxy& proxy, std::string host_name);
  ~StatisticsPort();
  StatisticsPort(const StatisticsPort&) = delete;
  StatisticsPort& operator=(const StatisticsPort&) = delete;

  Result<> start(const Address& at);

 private:
  class Peer;

  void accept(std::unique_ptr<Stream> stream);

  Env& env_;
  Proxy& proxy_;
  const std::string host_name_;
  std::unique_ptr<Listener> listener_;
  std::map<std::uint64_t, std::unique_ptr<Peer>> peers_;
  std::uint64_t last_peer_ = 0;
};

}  // namespace banyan::proxy

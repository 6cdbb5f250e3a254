// StatisticsPort: tells all that connect the figures of a Proxy, as Twemproxy does: a JSON object,
// without HTTP, and then the end.
//
// Invariants   An answer means that every worker has answered, within the last moments: health
//              checks rely on it.
// Threads      The main loop's. Destroyed after Env::run(), before the Proxy.
// Failure      start() says why it cannot listen. Visitors that take too long are disconnected.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "programs/proxy/core/proxy.h"

namespace banyan::proxy {

class StatisticsPort {
 public:
  StatisticsPort(Env& env, Proxy& proxy, std::string host_name);
  ~StatisticsPort();
  StatisticsPort(const StatisticsPort&) = delete;
  StatisticsPort& operator=(const StatisticsPort&) = delete;

  Result<> start(const Address& at);

 private:
  class Visitor;

  void accept(std::unique_ptr<Stream> stream);

  Env& env_;
  Proxy& proxy_;
  const std::string host_name_;
  std::unique_ptr<Listener> listener_;
  std::map<std::uint64_t, std::unique_ptr<Visitor>> visitors_;
  std::uint64_t last_visitor_ = 0;
};

}  // namespace banyan::proxy

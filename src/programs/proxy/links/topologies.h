// Topologies: what a proxy has learned about the servers of each listener. Every login and worker
// has a Router of its own. A new one starts from this knowledge, and so does the successor of the
// process, because the servers in the URL may be gone by then.
//
// Routers share only the list of servers, because shared routing tables would need a lock for each
// request. An outdated list is harmless, since a server must confirm its role before it is used.
//
// Invariants   Knowledge is passed on only to a listener with the same URLs.
// Threads      Any thread may use it.
// Failure      None.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "client/deployment.h"

namespace banyan::proxy {

class Topologies {
 public:
  // `servers` is the deployment as the listener's settings describe it.
  void update(const client::Deployment& servers, const topology::KnownTopology& newer);
  topology::KnownTopology find(const client::Deployment& servers) const;

  // Each text describes one listener, for adopt() in another process.
  std::vector<std::string> pack() const;
  void adopt(Bytes text);

 private:
  mutable std::mutex mutex_;
  std::map<std::string, topology::KnownTopology> known_;
};

}  // namespace banyan::proxy

// JodisNodes: maintains a node under /jodis/NAME for each running proxy. Codis's Java clients
// discover proxies there.
//
// Invariants   Anyone may read these nodes, and they remain when no dashboard is running. Only
//              nodes that a dashboard has created are removed, and none are removed while no proxy
//              is known to be running.
// Threads      The event loop's thread.
// Failure      The first error of a round stays in the Troubles until a round succeeds.
#pragma once

#include <string>
#include <vector>

#include "programs/dashboard/store/troubles.h"
#include "programs/dashboard/store/zookeeper.h"

namespace banyan::dashboard {

class JodisNodes {
 public:
  JodisNodes(ZooKeeper& client, Troubles& troubles, const std::string& name)
      : client_(client), troubles_(troubles), path_("/jodis/" + name) {}

  // Begins a round of requests, unless the last one is still under way.
  void show(const std::vector<std::string>& running);

 private:
  using OnSuccess = std::move_only_function<void(const ZooKeeper::Reply& reply)>;

  void update(const std::vector<std::string>& children);
  void remove_if_ours(const std::string& child);
  // Returns the callback for a request of this round. `on_success` also gets a reply that says that
  // the node exists already, or does not exist.
  ZooKeeper::OnReply expect(std::string action, OnSuccess on_success = nullptr);

  ZooKeeper& client_;
  Troubles& troubles_;
  const std::string path_;
  std::vector<std::string> running_;
  std::size_t unanswered_ = 0;
  std::string failure_;  // of this round
};

}  // namespace banyan::dashboard

// MemberSurvey: finds out which members of the group are loading their data. It asks with PING,
// which every user of replication may send, and with INFO, which that user may lack.
//
// Invariants   A member that has said that it is loading counts as loading until it says otherwise,
//              its connection ends, or it has been silent for repl-timeout. A member that is known
//              to have the priority 0 never counts, because it cannot be promoted.
// Threads      The main worker's.
// Failure      A member that refuses the question is logged once, and does not count.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/node.h"
#include "protocols/replication/types.h"

namespace banyan::node {

class MemberSurvey {
 public:
  explicit MemberSurvey(Node& node);
  ~MemberSurvey();

  // Call this at each tick, as long as the answers matter. An empty list closes all connections.
  void ask(const std::vector<replication::Address>& members);
  // The addresses of the loading members, with commas between them.
  std::string loading() const;
  // Returns nullopt if the member has not answered on the present connection.
  std::optional<bool> is_loading(const replication::Address& member) const;

 private:
  class Link;

  Node& node_;
  std::vector<std::unique_ptr<Link>> links_;
};

}  // namespace banyan::node

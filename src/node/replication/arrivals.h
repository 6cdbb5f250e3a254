// Arrivals: the clients that are waiting until this replica has received a given write (CLIENT
// READ-AFTER).
//
// Threads   The main worker's.
#pragma once

#include <functional>
#include <map>

#include "data/log/reply_gate.h"
#include "node/node.h"

namespace banyan::node {

class Arrivals {
 public:
  using Done = std::move_only_function<void()>;

  explicit Arrivals(Node& node) : node_(node) {}

  // Calls `done` when the log has reached this offset, in any history, or at the deadline.
  void wait(log::Offset offset, Instant deadline, std::uint64_t token, Done done);
  void on_turn();

 private:
  void release(const log::ReplyGate::Releases& releases);

  Node& node_;
  log::ReplyGate gate_;  // its only reader is this node's log
  std::map<std::uint64_t, Done> waiters_;
};

}  // namespace banyan::node

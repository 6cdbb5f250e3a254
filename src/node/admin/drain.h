// Drain: keeps a server that is about to end answering until its clients know where to go instead.
//
// Vocabulary   The *duty* of a server is what its clients expect of it: writes of a primary, reads
//              of a replica, and nothing of a cluster node whose shard has no slots.
// Invariants   A server does not end within kTime after it has given up a duty, unless no client is
//              connected. Until then its clients get redirections or errors. If their connections
//              ended instead, they could not know whether their last writes have run.
// Threads      The main worker's.
#pragma once

#include "base/env.h"

namespace banyan::node {

class Node;

class Drain {
 public:
  // Clients ask for the servers once a second.
  static constexpr Duration kTime = 1500ms;

  explicit Drain(Node& node) : node_(node) {}

  // Notices that a duty has ended.
  void tick();
  // Calls `over`, perhaps at once, when the server may end. `requesters` is the number of clients
  // that wait for that end. A second call ends the wait.
  void begin(std::size_t requesters, Task over);

 private:
  enum class Duty : std::uint8_t { none, reads, writes };

  Duty present_duty() const;
  std::size_t count_clients() const;
  void wait(std::size_t requesters, Task over);

  Node& node_;
  Duty duty_ = Duty::none;
  Instant until_{};
  bool is_waiting_ = false;
};

}  // namespace banyan::node

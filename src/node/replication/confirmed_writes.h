// ConfirmedWrites: the guard of a client that wants its writes to be on enough nodes, or on the
// disk, before they are answered (CLIENT DURABILITY). It waits as WAIT and WAITAOF do.
//
// Failure      A write that is not confirmed in time gets -UNCERTAIN: it may be kept or lost.
// Threads      The worker of the client calls it, inside the gate. Any worker may call admit().
#pragma once

#include "dispatch/write_guard.h"
#include "node/clients/connection.h"
#include "node/node.h"

namespace banyan::node {

class ConfirmedWrites final : public dispatch::WriteGuard {
 public:
  struct Wish {
    bool on_majority = false;  // wait for a majority of the group
    std::size_t nodes = 0;     // the size of the group; 0 if the client has not given it
    bool on_disk = false;      // wait for this node's disk
    Duration timeout = 1s;
  };
  ConfirmedWrites(Node& node, ClientSession& session, Wish wish)
      : node_(node), session_(session), wish_(wish) {}

  Result<> admit() const override;
  void hold(std::string reply) override;

 private:
  std::size_t copies() const;  // replicas that must have a write

  Node& node_;
  ClientSession& session_;
  const Wish wish_;
};

}  // namespace banyan::node

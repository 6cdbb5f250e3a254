// FunctionCopies: brings this node's functions to a node that is about to get its first slot by
// SETSLOT. A node that has joined by CLUSTER MEET has none.
//
// Invariants   The other node keeps a library of the same name.
// Threads      The main worker's.
// Failure      Is logged; the slot moves all the same.
#pragma once

#include <list>

#include "client/transport/connection.h"
#include "node/cluster/slot_migration/membership.h"

namespace banyan::node {

class FunctionCopies {
 public:
  explicit FunctionCopies(Node& node) : node_(node) {}

  bool is_due(const cluster::Node& target) const;
  // Calls `done` in a later turn, when the other node has answered or after two seconds.
  // Requires: is_due().
  void start(const cluster::Node& target, Task done);

 private:
  class Copy final : private client::ConnectionHandler {
   public:
    Copy(FunctionCopies& owner, const Address& to, Task done);
    ~Copy();
    Copy(const Copy&) = delete;
    Copy& operator=(const Copy&) = delete;

   private:
    void on_failed(const Error& cause) override { end(cause.describe()); }
    void on_closed(const Error& cause) override { end(cause.describe()); }
    void on_reply(const resp::Value& reply);
    void end(const std::string& error);  // destroys it

    FunctionCopies& owner_;
    const Address to_;
    Task done_;
    client::Connection connection_;
    const TimerId timer_;
  };

  Node& node_;
  std::list<Copy> copies_;
};

}  // namespace banyan::node

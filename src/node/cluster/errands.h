// Errands: commands that this node sends to another node over a short-lived client connection,
// logged in with masterauth.
//
// Threads   The main worker's.
// Failure   The callback gets the first error, or "no answer" after two seconds.
#pragma once

#include <functional>
#include <list>
#include <vector>

#include "client/transport/connection.h"
#include "node/cluster/slot_migration/membership.h"

namespace banyan::node {

class Errands {
 public:
  using Commands = std::vector<std::vector<std::string>>;
  using Done = std::move_only_function<void(const std::string& error)>;  // empty: all have run

  explicit Errands(Node& node) : node_(node) {}

  // Calls `done` in a later turn. That something "already exists" is no error.
  void send(const cluster::Node& target, const Commands& commands, Done done);

  // A node that has joined by CLUSTER MEET has no functions and no indexes. It gets ours before its
  // first slot moves by SETSLOT, and keeps a library of the same name. A failure is only logged.
  bool lacks_functions(const cluster::Node& target) const;
  void copy_functions(const cluster::Node& target, Task done);

 private:
  class Errand final : private client::ConnectionHandler {
   public:
    Errand(Errands& owner, const Address& to, const Commands& commands, Done done);
    ~Errand();
    Errand(const Errand&) = delete;
    Errand& operator=(const Errand&) = delete;

   private:
    void on_failed(const Error& cause) override { end(cause.describe()); }
    void on_closed(const Error& cause) override { end(cause.describe()); }
    void on_reply(const resp::Value& reply);
    void end(Bytes error);  // destroys it

    Errands& owner_;
    Done done_;
    client::Connection connection_;
    const TimerId timer_;
  };

  Node& node_;
  std::list<Errand> errands_;
};

}  // namespace banyan::node

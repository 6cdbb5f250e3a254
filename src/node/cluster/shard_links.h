// ShardLinks: the connections on which a node of a cluster sends commands to other nodes, for
// example to get their parts of an answer. They log in with masterauth.
//
// Invariants   A connection carries one request at a time, so that a long query delays no other.
//              search::Turns limits how many the queries use.
// Threads      The main worker's.
// Failure      The callback gets an error if the connection fails or the time is over. A refused
//              login is passed on as the reply.
#pragma once

#include <list>

#include "client/transport/connection.h"
#include "node/node.h"

namespace banyan::node {

class ShardLinks {
 public:
  using OnReply = std::move_only_function<void(const Result<resp::Value>&)>;
  struct Target {
    Address address;
    unsigned database = 0;
    bool operator==(const Target&) const = default;
  };

  explicit ShardLinks(Node& node) : node_(node) {}

  // Must be called inside the gate. The callback runs in a later turn.
  void ask(const Target& target, std::span<const Bytes> words, Duration patience, OnReply on_reply);
  void close_idle(Instant now);

 private:
  struct Link final : client::ConnectionHandler {
    Link(ShardLinks& of, const Target& to);
    ~Link();
    Link(const Link&) = delete;
    Link& operator=(const Link&) = delete;

    void on_failed(const Error& cause) override { end(std::unexpected(cause)); }
    void on_closed(const Error& cause) override { end(std::unexpected(cause)); }
    void end(Result<resp::Value> outcome);  // destroys the link

    ShardLinks& owner;
    const Target target;
    client::Connection connection;
    OnReply on_reply;  // null while the link is idle
    TimerId timer = TimerId::none;
    Instant idle_since{};
  };

  Node& node_;
  std::list<Link> links_;
};

}  // namespace banyan::node

// VoterLinks: the connections to the other voters of a group (repl-ack-mode quorum).
//
// Invariants   A question is sent once, on a connection that is opened when it is needed. The core
//              asks again if no answer comes.
// Threads      The main worker's.
// Failure      A connection that fails, or does not answer for kPatience, is replaced at the next
//              question.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/transport/connection.h"
#include "node/node.h"

namespace banyan::node {

class VoterLinks {
 public:
  static constexpr Duration kPatience = 1s;
  using OnAnswer = std::function<void(const std::string& voter, const resp::Value& answer)>;

  VoterLinks(Node& node, OnAnswer on_answer) : node_(node), on_answer_(std::move(on_answer)) {}

  void ask(const std::string& voter, std::initializer_list<Bytes> words);
  // Whether a replica of this name ("10.0.0.7:6379") is that voter, which may have a host name.
  bool is_same(const std::string& voter, const std::string& replica) const;
  void close_all() { links_.clear(); }

 private:
  struct Link final : client::ConnectionHandler {
    Link(VoterLinks& links, std::string name);
    void on_connected() override;
    void on_failed(const Error&) override { owner.links_.erase(std::string(voter)); }
    void on_closed(const Error&) override { owner.links_.erase(std::string(voter)); }

    VoterLinks& owner;
    const std::string voter;
    Instant asked_at{};
    client::Connection connection;
  };

  Node& node_;
  const OnAnswer on_answer_;
  std::map<std::string, std::unique_ptr<Link>> links_;
  std::map<std::string, std::string> resolved_;
};

}  // namespace banyan::node

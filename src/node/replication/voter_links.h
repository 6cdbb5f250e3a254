// VoterLinks: the connections to the other voters of a group (repl-ack-mode quorum).
//
// Invariants   A request is sent on a connection that is opened on demand. It is sent again in the
//              short form if the voter forbids our user the long form. The core repeats requests
//              that get no reply.
// Threads      The main worker's.
// Failure      A connection that fails, or does not answer for kReplyTimeout and twice
//              promise_time(), is replaced at the next request. The log names each cause once.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/link_error.h"
#include "client/transport/connection.h"
#include "node/node.h"
#include "node/replication/voter_messages.h"
#include "protocols/replication/types.h"

namespace banyan::node {

class VoterLinks {
 public:
  static constexpr Duration kReplyTimeout = 1s;
  using OnAnswer = std::function<void(const std::string& voter, const resp::Value& answer)>;
  // Returns the address of the node with this id, if the cluster knows it.
  using FindNode = std::function<std::optional<replication::Address>(const std::string& id)>;

  VoterLinks(Node& node, OnAnswer on_answer) : node_(node), on_answer_(std::move(on_answer)) {}

  void set_find_node(FindNode find) { find_node_ = std::move(find); }
  std::optional<replication::Address> address_of(const std::string& voter) const;
  void ask(const std::string& voter, const VoterQuestion& question);
  // Whether a replica of this name ("10.0.0.7:6379") is that voter, which may have a host name.
  bool is_same(const std::string& voter, const std::string& replica) const;
  bool awaits_answers() const;
  // How long the slowest of the recent promises took.
  Duration promise_time() const { return promise_time_; }
  // Another server may have answered. The voter's address is looked up again for a later request.
  void doubt(const std::string& voter);
  void close_all() { links_.clear(); }
  // While a node of a cluster is silent because of its disk (disk_silence.h), it sends nothing to
  // the other voters and refuses their requests, so that they can elect another leader.
  void set_silent(bool is_silent) { is_silent_ = is_silent; }
  bool is_silent() const { return is_silent_; }

 private:
  struct Link final : client::ConnectionHandler {
    Link(VoterLinks& links, std::string name, const replication::Address& address);
    void on_connected() override;
    void on_failed(const Error& cause) override;
    void on_closed(const Error& cause) override;
    void end();
    void send(const VoterQuestion& question);

    VoterLinks& owner;
    const std::string voter;
    Instant asked_at{};  // or the time of the last reply, if more replies are outstanding
    Instant opened_at{};
    bool wants_short_form = false, is_doubted = false;
    client::Connection connection;
  };

  void note_failure(const std::string& voter, Bytes cause);

  Node& node_;
  const OnAnswer on_answer_;
  FindNode find_node_;
  std::map<std::string, std::unique_ptr<Link>> links_;
  std::map<std::string, std::string> resolved_;
  std::map<std::string, LinkError> errors_;  // of the voters that have not answered since
  // When each voter was first asked for an outstanding promise, even if connections have timed out
  // since then.
  std::map<std::string, Instant> promise_asked_;
  Duration promise_time_{};
  bool is_silent_ = false;
};

}  // namespace banyan::node

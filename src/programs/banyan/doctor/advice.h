// Advice: what is wrong with a machine or a running server, in plain words, each with the line that
// mends it. The rules are here; what they look at was gathered before.
//
// Threads   None; pure functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "programs/banyan/doctor/machine.h"
#include "programs/banyan/doctor/remote_server.h"

namespace banyan::doctor {

struct Advice {
  std::string problem{};  // a sentence
  std::string remedy{};   // a line to type, or to write into a file
};
using Advices = std::vector<Advice>;

// A running server, as it and its process tell.
struct Node {
  Address address{};
  std::string file{};     // its configuration, if it is known
  std::string service{};  // its unit of systemd; empty: none
  bool is_local = false;
  Fields info{};            // INFO
  Fields settings{};        // CONFIG GET *
  bool needs_login = true;  // of clients without a user name
  std::int64_t clients_wanted = 10000;
  Process process{};
  std::optional<Duration>
      sync{};                   // how long a write to its directory takes until it is on the disk
  std::string cluster_nodes{};  // CLUSTER NODES

  std::string cli() const;  // how people reach it
};

// A primary that a Sentinel watches.
struct Watched {
  Fields primary{};                 // SENTINEL MASTER
  std::vector<Fields> sentinels{};  // the other ones
  std::vector<Fields> replicas{};   // SENTINEL REPLICAS
  std::string quorum_error{};       // of SENTINEL CKQUORUM
};

// A server that `repl-voters` names, with `repl-ack-mode quorum`.
struct Voter {
  std::string name{};  // as it stands there
  Address address{};
  std::string silence{};      // why it does not answer; empty: it does
  Fields info{}, settings{};  // as in Node
};

// Whether another server has the place of the one that is meant.
void advise_on_place(const Node& node, Advices& to);
void advise_on_machine(const Machine& machine, const Node& node, Advices& to);
void advise_on_node(const Machine& machine, const Node& node, Advices& to);
void advise_on_copies(const Machine& machine, const Node& node, Advices& to);
// The addresses of the node's voters: those in repl-voters, or those of its shard in a cluster.
std::vector<std::string> voter_addresses(const Node& node);
// `voters`: all that the node names.
void advise_on_quorum(const Node& node, const std::vector<Voter>& voters, Advices& to);
void advise_on_sentinel(const Node& sentinel, const Watched& watched, Advices& to);

}  // namespace banyan::doctor

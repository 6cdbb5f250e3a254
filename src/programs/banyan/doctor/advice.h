// Advice: the rules that find problems of a machine or a running server. Each problem is described
// in plain words and comes with a line that corrects it. The caller gathers the facts beforehand.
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

// A running server, as its replies and its process describe it.
struct Node {
  Address address{};
  std::string file{};     // its configuration file, if known
  std::string service{};  // its systemd unit, or empty
  bool is_local = false;
  Fields info{};            // INFO
  Fields settings{};        // CONFIG GET *
  bool needs_login = true;  // whether the default user needs a password
  std::int64_t clients_wanted = 10000;
  Process process{};
  std::optional<Duration> sync{};  // how long a synced write to its directory takes
  std::string cluster_nodes{};     // CLUSTER NODES

  std::string cli() const;  // the redis-cli command that connects to it
};

// A primary that a Sentinel watches.
struct Watched {
  Fields primary{};                 // SENTINEL MASTER
  std::vector<Fields> sentinels{};  // the other Sentinels
  std::vector<Fields> replicas{};   // SENTINEL REPLICAS
  std::string quorum_error{};       // the error of SENTINEL CKQUORUM
};

// A server that `repl-voters` names, with `repl-ack-mode quorum`.
struct Voter {
  std::string name{};  // as written in that setting
  Address address{};
  std::string failure{};      // why it does not answer; empty if it does
  Fields info{}, settings{};  // as in Node
};

// Reports if another server is running at the address of the intended one.
void advise_on_address_conflict(const Node& node, Advices& to);
void advise_on_machine(const Machine& machine, const Node& node, Advices& to);
void advise_on_node(const Machine& machine, const Node& node, Advices& to);
void advise_on_copies(const Machine& machine, const Node& node, Advices& to);
// `read_log` is the command that shows the node's log.
void advise_on_sites(const Node& node, const std::string& read_log, Advices& to);
// The addresses of the node's voters: those in repl-voters, or those of its shard in a cluster.
std::vector<std::string> voter_addresses(const Node& node);
// `voters` are all voters that the node names.
void advise_on_quorum(const Node& node, const std::vector<Voter>& voters, Advices& to);
void advise_on_sentinel(const Node& sentinel, const Watched& watched, Advices& to);

}  // namespace banyan::doctor

// Advice: the rules that find problems of a machine, and of how a server is set up on it. Each
// problem is described in plain words and comes with a line that corrects it. The caller gathers
// the facts beforehand. The health of the deployment is left to operations/judge.h.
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

  std::string cli() const;  // the redis-cli command that connects to it
};

// Reports if another server is running at the address of the intended one.
void advise_on_address_conflict(const Node& node, Advices& to);
void advise_on_machine(const Machine& machine, const Node& node, Advices& to);
void advise_on_node(const Node& node, Advices& to);

}  // namespace banyan::doctor

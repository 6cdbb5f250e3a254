// The command line of banyan-operator.
//
// Threads   None; pure functions.
// Failure   The error says what is wrong with the arguments.
#pragma once

#include "options/address.h"
#include "options/table.h"

namespace banyan::kubernetes {

struct CommandLine {
  options::Request request = options::Request::run;
  std::string image = {}, cluster_domain = "cluster.local";
  std::string space = {}, resource = {};
  std::string lease = {};  // namespace and name
  std::optional<Address> metrics = {};
  std::string definition_file = {};
  std::string server = "https://kubernetes.default.svc";
  std::string token_file = "/var/run/secrets/kubernetes.io/serviceaccount/token";
  std::string ca_file = "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt";
};

options::Program describe_program();
Result<CommandLine> parse_command_line(options::Words words);

}  // namespace banyan::kubernetes

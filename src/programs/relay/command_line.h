// The command line of banyan-relay.
//
// Threads   A pure function.
// Failure   What is wrong, for the user.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/tls_options.h"
#include "changes/filter.h"
#include "client/router.h"
#include "options/table.h"
#include "programs/relay/kafka_settings.h"

namespace banyan::relay {

struct CommandLine {
  options::Request request = options::Request::run;
  client::Deployment source = {};
  std::string file = {};                          // "-" is standard output
  std::optional<client::Deployment> target = {};  // a Redis in its place
  KafkaSettings kafka = {};                       // or a topic, if it has a name
  std::string position_file = {};
  std::string name = "1";
  bool empties_target = false, gives_values = false;
  bool verifies = false;  // instead of copying
  changes::Filter filter = {};
  std::optional<Address> metrics = {};
  TlsOptions tls = {};  // with the relay's own certificate as that of a client
  bool checks_tls_names = true;
};

// Returns the declaration from which the help text and the man page are made.
options::Program describe_program();

// Without the program's name.
Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments);

}  // namespace banyan::relay

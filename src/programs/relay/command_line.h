// The command line of banyan-relay.
//
// Threads   A pure function.
// Failure   The error describes the mistake for the user.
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
  std::optional<client::Deployment> target = {};  // set if the target is a Redis server
  KafkaSettings kafka = {};                       // the target is Kafka if the topic is not empty
  std::string position_file = {};
  std::string name = "1";
  bool empties_target = false, gives_values = false;
  bool verifies = false;  // compare instead of copying
  changes::Filter filter = {};
  std::optional<Address> metrics = {};
  TlsOptions tls = {};  // the relay's certificate is set as the client certificate
  bool checks_tls_names = true;
};

// Returns the declaration from which the help text and the man page are made.
options::Program describe_program();

// `arguments` does not include the program's name.
Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments);

}  // namespace banyan::relay

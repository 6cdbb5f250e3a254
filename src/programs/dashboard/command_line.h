// The command line of banyan-dashboard.
//
// Threads   A pure function.
// Failure   The error is a message for the user.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/tls_options.h"
#include "client/router.h"
#include "options/table.h"
#include "programs/dashboard/accounts.h"
#include "programs/dashboard/balance_options.h"
#include "programs/dashboard/monitoring_options.h"
#include "programs/dashboard/program_options.h"
#include "programs/dashboard/store/store_place.h"

namespace banyan::dashboard {

struct CommandLine {
  options::Request request = options::Request::run;
  std::optional<Address> listen = {}, tls_listen = {};  // of the page; at least one is set
  std::optional<User> hashed_user = {};  // with --hash-password, which starts no dashboard
  std::string password_file = {}, users_file = {}, audit_file = {};
  std::string store = {};  // a file, or a URL as in store_place.h
  StoreAccess store_access = {};
  std::string announce = {};  // where other dashboards reach the page
  std::vector<std::string> proxies = {};
  ProgramOptions programs = {};
  MonitoringOptions monitoring = {};
  BalanceOptions balance = {};
  std::string import_file = {};     // see imports.h
  client::Deployment servers = {};  // with one origin
  // The client certificate is that of the page, unless another one was named.
  TlsOptions tls = {};
  bool checks_tls_names = true, proxies_use_tls = false;

  bool connects_with_tls() const { return servers.login.is_encrypted || proxies_use_tls; }
};

// Returns the declaration from which the help text and the man page are made.
options::Program describe_program();

// `arguments` does not include the name of the program.
Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments);

}  // namespace banyan::dashboard

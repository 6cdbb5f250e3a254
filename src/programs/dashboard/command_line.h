// The command line of banyan-dashboard.
//
// Threads   A pure function.
// Failure   What is wrong, for the user.
#pragma once

#include <string>
#include <vector>

#include "client/router.h"
#include "options/table.h"
#include "programs/dashboard/store/store_place.h"

namespace banyan::dashboard {

struct CommandLine {
  options::Request request = options::Request::run;
  Address listen = {.host = "127.0.0.1", .port = 8080, .path = {}};
  std::string password_file = {}, users_file = {}, audit_file = {};
  std::string store = {};  // a file, or a URL as in store_place.h
  StoreAccess store_access = {};
  std::string announce = {};  // where other dashboards reach the page
  std::vector<std::string> proxies = {};
  std::string import_file = {};     // see imports.h
  client::Deployment servers = {};  // with one origin
};

// Returns the declaration from which the help text and the man page are made.
options::Program describe_program();

// Without the program's name.
Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments);

}  // namespace banyan::dashboard

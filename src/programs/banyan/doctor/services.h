// The services of a machine whose files hold options instead of a server's settings: proxies,
// backup programs, relays and dashboards.
//
// Threads   It does not use threads.
// Failure   A file that cannot be read is the reason why its service does not run.
#pragma once

#include "base/tls_options.h"
#include "operations/finding.h"

namespace banyan::doctor {

struct Service {
  std::string kind, unit, file;  // "backup", "banyan-backup@shop", "/etc/banyan/backup@shop.conf"
  bool is_running = false;
  std::string obstacle = {};  // a sentence on what keeps it from starting, if that can be seen
  std::string source = {};    // the URL of the servers of a backup program, a relay or a dashboard
  std::vector<std::pair<std::string, std::string>> listeners = {};  // of a proxy, with their URLs
  TlsOptions tls = {};

  operations::Finding failure() const;  // that it does not run
};

bool is_file_of_service(const std::string& path);
// The package installs a file for each kind, which is in use if it was edited or its unit enabled.
bool is_in_use(Files& files, const std::string& path);
Service inspect_service(Files& files, const std::string& path);

}  // namespace banyan::doctor

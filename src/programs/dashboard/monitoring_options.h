// The options of banyan-dashboard for alerts, the history and the login at proxies.
//
// Threads   None; these are pure functions.
// Failure   An error names the option. It never repeats the URL of a receiver, which is a secret.
#pragma once

#include <string>

#include "options/table.h"
#include "programs/dashboard/alerts/notifier.h"

namespace banyan::dashboard {

struct MonitoringOptions {
  alerts::Settings alerts = {};
  std::string history_file = {};
  std::string proxy_user = {}, proxy_password_file = {};
};

options::Section monitoring_options(MonitoringOptions& into);

// Checks the options against each other, and chooses a history file beside the file `store`.
Result<> complete(MonitoringOptions& given, const std::string& store, std::uint16_t port);

}  // namespace banyan::dashboard

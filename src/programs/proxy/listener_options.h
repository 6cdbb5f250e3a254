// The options that say where the proxy listens, and where the requests of each listener go. Each
// --listen adds a pool to the settings, and most other options here belong to the --listen before
// them.
//
// Threads   These are pure functions.
// Failure   An error tells the user what is wrong with the options.
#pragma once

#include <vector>

#include "options/table.h"
#include "proxy_settings/settings.h"

namespace banyan::proxy {

// What the options set.
struct Listeners {
  Settings settings;
  Duration timeout = 10s;  // for all pools, wherever the option appears
};

// A command line with one of these options is not meant for nutcracker.
options::Section basic_options(Listeners& listeners);
options::Section pool_options(std::vector<Pool>& pools);
options::Section read_options(std::vector<Pool>& pools);

// Returns the settings after all options have been read, if the options fit each other.
Result<Settings> complete_listeners(Listeners listeners);

}  // namespace banyan::proxy

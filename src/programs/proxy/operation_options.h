// The options for operating the proxy, which are the same for every form of the command line.
//
// Threads   These are pure functions.
// Failure   An error tells the user what is wrong with the options.
#pragma once

#include <string>
#include <vector>

#include "options/table.h"
#include "proxy_settings/operation.h"

namespace banyan::proxy {

// Returns the table of these options.
options::Section operation_options(Operation& operation);

// Takes these options, with their values, out of `arguments`.
Result<Operation> take_operation(std::vector<std::string>& arguments);

}  // namespace banyan::proxy

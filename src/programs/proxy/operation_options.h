// The options of operators, which are the same for every kind of command line.
//
// Threads   Pure functions.
// Failure   What is wrong, for the user.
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

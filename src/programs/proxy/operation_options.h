// The options of operators, which are the same for every kind of command line.
//
// Threads   Pure functions.
// Failure   What is wrong, for the user.
#pragma once

#include <string>
#include <vector>

#include "proxy_settings/operation.h"

namespace banyan::proxy {

// Takes these options, with their values, out of `arguments`.
Result<Operation> take_operation(std::vector<std::string>& arguments);

// PORT (of 127.0.0.1), HOST:PORT or /path/to/socket; `option` is for the error.
Result<Address> parse_address(Bytes option, const std::string& text);

}  // namespace banyan::proxy

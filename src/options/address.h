// Options whose value is an address to listen at: PORT, HOST:PORT or /path.
//
// Threads   Pure functions.
// Failure   What is wrong, for the user.
#pragma once

#include <optional>

#include "base/env.h"
#include "options/table.h"

namespace banyan::options {

// Without a host, the address is on the loopback interface.
Result<Address> parse_address(const Given& given);
Setter store_address(std::optional<Address>& address);

}  // namespace banyan::options

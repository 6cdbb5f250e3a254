// The payload of FUNCTION DUMP: the code of the libraries as in RDB, and the footer of dump.h.
//
// Threads   None; pure functions.
// Failure   parse_function_dump() returns the error replies of FUNCTION RESTORE.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::scripts {

void append_function(std::string& out, Bytes text);  // finish with end_dump()

Result<std::vector<std::string>> parse_function_dump(Bytes dump);

}  // namespace banyan::scripts

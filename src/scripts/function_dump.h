// The payload of FUNCTION DUMP: the texts of the libraries as in RDB, and the footer of dump.h.
//
// Threads   None; pure functions.
// Failure   parse_function_dump() answers with the errors that FUNCTION RESTORE has.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::scripts {

void append_function(std::string& out, Bytes text);  // then end_dump()

Result<std::vector<std::string>> parse_function_dump(Bytes dump);

}  // namespace banyan::scripts

// Saves what can be read of an RDB file that a node does not load.
//
// Threads   None.
// Failure   Errc::io. The file of the name is the old one or the new one, whole; the old one is
//           kept beside the new one, byte for byte.
#pragma once

#include <string>

#include "programs/check/console.h"

namespace banyan::check {

// Replaces the file by one with every key that can be read, and names each that is left out.
Result<> fix_rdb(const Console& console, const std::string& path);

}  // namespace banyan::check

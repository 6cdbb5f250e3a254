// The declaration of the command line of banyan-server, for its help text and its man page. The
// table itself is in command_line.cc, beside the code that reads it.
//
// Threads   None; a pure function.
#pragma once

#include "options/table.h"

namespace banyan::config {

options::Program describe_program();

}  // namespace banyan::config

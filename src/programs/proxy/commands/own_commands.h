// The table of the commands that the proxy answers, refuses or prepares itself. All other commands
// are forwarded to the servers.
//
// How it works  To add a command, write a handler (call.h) in the file of its family, and add an
//               entry to the table in own_commands.cc. The Dispatcher enforces the entry's rules.
// Threads       The table is constant.
#pragma once

#include <cstdint>
#include <string_view>

#include "programs/proxy/commands/call.h"

namespace banyan::proxy {

struct OwnCommand {
  std::string_view name;  // in lower case
  Handler run;
  std::size_t least, most = SIZE_MAX;  // the number of words, including the name
  bool is_alone = false;               // it starts only after all earlier requests are answered
  bool skips_auth = false;             // it is allowed before the client has logged in
  bool is_for_subscribers = false;     // it is allowed for subscribers in RESP2
  bool ends_transaction = false;       // it runs at once inside MULTI, and is not queued
};

// Returns null for a command that is not in the table.
const OwnCommand* find_own_command(Bytes name);

}  // namespace banyan::proxy

// Runs one step of SCAN, HSCAN, SSCAN or ZSCAN in a deployment where the next step may reach
// another server process. SCAN also moves from group to group.
//
// How it works  Each process iterates in its own order. A cursor therefore contains a *mark*, which
//               is a hash of the name of the process that issued it, and is the same in every
//               Router. If a different process replies, the returned cursor restarts the iteration
//               of that server or key. A server's cursor that leaves no room for a mark, such as
//               that of a proxy, is passed on without this check.
// Threads       Only the event loop's thread.
// Failure       The same as for any other read.
#pragma once

#include <span>

#include "client/make_command.h"

namespace banyan::client {

inline bool is_scan(const CommandFacts& facts) {
  return facts.name.size() <= 5 && facts.name.ends_with("scan");
}

// Requires is_scan(). Returns false, and does nothing, if the command is malformed and should go to
// a server, which reports the error.
bool run_scan(Router& router, const CommandFacts& facts, std::span<const Bytes> words,
              const CallOptions& options, Answer& answer);

}  // namespace banyan::client

// A step of SCAN, HSCAN, SSCAN or ZSCAN, where the next step may reach another server process. SCAN
// also goes from group to group.
//
// How it works  Each process has its elements in an order of its own. A cursor therefore has a
//               *mark*, which is a hash of the name of the process that it belongs to, and is the
//               same in every Router. If another process answers, the cursor in the reply leads
//               back to the beginning of that server or key. A server's cursor that leaves no room
//               for a mark, such as that of a proxy, is passed on without this check.
// Threads       The loop's.
// Failure       That of any read.
#pragma once

#include <span>

#include "client/make_command.h"

namespace banyan::client {

inline bool is_scan(const CommandFacts& facts) {
  return facts.name.size() <= 5 && facts.name.ends_with("scan");
}

// Requires is_scan(). Returns false, and does nothing, if the words are so wrong that a server
// should say so.
bool run_scan(Router& router, const CommandFacts& facts, std::span<const Bytes> words,
              const CallOptions& options, Answer& answer);

}  // namespace banyan::client

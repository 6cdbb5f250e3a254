// Which commands of a replication stream are writes that a client would miss.
//
// Threads   None; a pure function.
#pragma once

#include "resp/by_server.h"

namespace banyan::resp {

// The others are pings, messages (Sentinels publish theirs here), and deletions that the server has
// made by itself, which any primary repeats when it needs them.
inline bool is_client_write(Bytes name) {
  const auto is = [name](Bytes other) { return equals_ignoring_case(name, other); };
  return !is("PING") && !is("PUBLISH") && !is("SELECT") && !is("REPLCONF") && !is("SPUBLISH") &&
         !is_by_server(name);
}

}  // namespace banyan::resp

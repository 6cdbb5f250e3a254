// How the traffic of tools is told from that of applications.
//
// Vocabulary   A *tool* is a program that watches, copies or manages servers: a Sentinel, or one of
//              Banyan's own programs. A *housekeeping* command sets up a connection, or monitors or
//              replicates a server. It counts as the traffic of tools whoever sends it, because
//              proxies and client libraries check servers on the connections of their applications.
// Threads      None; pure functions.
#pragma once

#include <algorithm>

#include "base/bytes.h"

namespace banyan {

// Returns whether a connection with this client name belongs to a tool. A program may append a
// colon and details to its name.
inline bool is_tool_name(Bytes name) {
  constexpr Bytes kPrograms[] = {"banyan-backup", "banyan-dashboard", "banyan-deploy",
                                 "banyan-doctor", "banyan-relay"};
  // A Sentinel calls itself "sentinel-1a2b3c4d-cmd" or "sentinel-1a2b3c4d-pubsub".
  return std::ranges::count(kPrograms, name.substr(0, name.find(':'))) > 0 ||
         (name.starts_with("sentinel-") && (name.ends_with("-cmd") || name.ends_with("-pubsub")));
}

// `command` is a name as INFO commandstats has it, such as "ping" or "cluster|slots".
inline bool is_housekeeping(Bytes command) {
  constexpr Bytes kNames[] = {"active", "auth",    "client",   "cluster",   "command",  "config",
                              "hello",  "hotkeys", "info",     "latency",   "memory",   "ping",
                              "psync",  "quorum",  "readonly", "readwrite", "replconf", "role",
                              "select", "slowlog", "sync"};
  return std::ranges::count(kNames, command.substr(0, command.find('|'))) > 0;
}

}  // namespace banyan

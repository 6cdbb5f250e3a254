// The figures of Twemproxy's statistics port, under its names.
//
// How it works  Each worker counts for itself, in plain numbers that only its thread touches. When
//               they are asked for, every worker copies its Counters on its own loop, and the
//               copies are added up.
// Vocabulary    A *gauge* is a number that also falls; summed over workers, like the others.
// Invariants    Counters of one Settings have the same pools and servers, in the order of Settings.
// Threads       None; values and pure functions.
// Failure       None.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"
#include "client/traffic.h"
#include "programs/proxy/core/usage.h"
#include "proxy_settings/settings.h"

namespace banyan::proxy {

struct PoolCounters {
  std::int64_t client_eof = 0, client_errors = 0;
  std::int64_t client_connections = 0;  // gauge
  Usage usage = {};
  std::vector<client::Traffic> servers = {};

  // Requires: as many servers.
  PoolCounters& operator+=(const PoolCounters& other);
};

struct Counters {
  explicit Counters(const Settings& settings);
  // Requires: both are of the same Settings.
  Counters& operator+=(const Counters& other);

  std::int64_t clients_ever = 0;
  std::vector<PoolCounters> pools;
};

struct ProcessFacts {
  std::string host;
  std::int64_t uptime_s = 0;
  UnixMs now = 0;
};

// A JSON object and a line end.
std::string write_statistics(const Settings& settings, const Counters& sum,
                             const ProcessFacts& facts);
// What each figure means, for --describe-stats.
std::string describe_statistics();

// Of a pool's servers, in their order: a ring's members; otherwise one, by its first address.
std::vector<std::string> server_names(const Pool& pool);

}  // namespace banyan::proxy

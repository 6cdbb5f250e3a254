// The statistics that Twemproxy's statistics port reports, under the same names.
//
// How it works  Each worker counts for itself, in plain numbers that only its thread touches. When
//               they are asked for, every worker copies its Counters on its own loop, and the
//               copies are added up.
// Vocabulary    A *gauge* is a number that can also decrease. It is summed over the workers like
//               the other numbers.
// Invariants    All Counters for the same Settings have the same pools and servers, in the order of
//               the Settings.
// Threads       These are values and pure functions.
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

  // Both must have the same number of servers.
  PoolCounters& operator+=(const PoolCounters& other);
};

struct Counters {
  explicit Counters(const Settings& settings);
  // Both must belong to the same Settings.
  Counters& operator+=(const Counters& other);

  std::int64_t clients_ever = 0;
  std::vector<PoolCounters> pools;
};

struct ProcessFacts {
  std::string host;
  std::int64_t uptime_s = 0;
  UnixMs now = 0;
  bool is_draining = false;
};

// Returns a JSON object followed by a line end.
std::string write_statistics(const Settings& settings, const Counters& sum,
                             const ProcessFacts& facts);
// What each figure means, for --describe-stats.
std::string describe_statistics();

// Returns the names of a pool's servers in order. These are the member names of a ring, or else the
// first address of each origin.
std::vector<std::string> server_names(const Pool& pool);

}  // namespace banyan::proxy

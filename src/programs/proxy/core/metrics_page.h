// The figures of a proxy as text: the page /metrics for Prometheus, and the sections of INFO.
//
// Invariants   Both show the same numbers, from one table.
// Threads      Pure functions.
#pragma once

#include <string>

#include "base/certificate_times.h"
#include "programs/proxy/core/statistics.h"

namespace banyan::proxy {

std::string metrics_page(const Settings& settings, const Counters& sum, const ProcessStats& process,
                         std::chrono::seconds uptime, const CertificateTimes& certificates);

// Returns the sections "Stats", "Servers" and "Latency" for one pool.
struct InfoSection {
  const char* name;
  std::string lines;
};
std::vector<InfoSection> info_sections(const Pool& pool, const PoolCounters& sum);

}  // namespace banyan::proxy

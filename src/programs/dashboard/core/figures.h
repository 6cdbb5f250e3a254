// Figures: the present load of each node and of the whole deployment. The page's tiles, its tables
// and its charts all take their numbers from here, so they cannot disagree.
//
// Invariants   A figure that is not known is absent, never 0. Rates are the difference between the
//              last two replies to INFO. In the total of all nodes, memory and keys are those of
//              the primaries, and unknown if those of one are. The CPU and the lag are those of the
//              worst node. If a server does not count the requests of tools, they are estimated
//              from its Latencies.
// Threads      None.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>

#include "operations/survey.h"
#include "programs/dashboard/core/latencies.h"
#include "programs/dashboard/core/operations.h"
#include "programs/dashboard/core/rounded.h"

namespace banyan::dashboard {

// History files store the measures in this order, so a new one goes at the end.
enum class Measure : std::uint8_t {
  requests,
  memory,
  behind,
  cpu,  // in percent of a core
  p99,
  hits,  // in percent of the lookups
  evictions,
  keys,
  clients,
  lag,
  tool_requests,  // `requests` has only those of applications
  errors,         // error replies, without redirections
  unserved        // the percentage of the slots or groups that are in an outage; only in the total
};
inline constexpr std::array kMeasureNames = {
    "requests_per_s",  "memory_bytes", "behind_bytes",        "cpu_percent",
    "p99_us",          "hit_percent",  "evictions_per_s",     "keys",
    "clients",         "lag_ms",       "tool_requests_per_s", "errors_per_s",
    "unserved_percent"};

struct Load {
  std::array<std::optional<double>, kMeasureNames.size()> values = {};
  std::optional<double> disk_misses_per_s = {},
                        disk_wait_us = {};  // the history does not keep these

  std::optional<double>& operator[](Measure measure) {
    return values.at(static_cast<std::size_t>(measure));
  }
  const std::optional<double>& operator[](Measure measure) const {
    return values.at(static_cast<std::size_t>(measure));
  }
};

class Figures {
 public:
  void look(const Survey& survey, const Latencies& latencies);  // once a second

  // By address. A node that has stopped answering keeps its last figures.
  const std::map<std::string, Load>& nodes() const { return loads_; }
  // A node that only this dashboard cannot reach counts with its last figures.
  const Load& total() const { return total_; }

 private:
  struct Counters {
    std::string run_id;
    UnixMs time = 0;
    std::int64_t commands = 0, tool_commands = 0, cpu_ms = 0, hits = 0, misses = 0, evictions = 0,
                 errors = 0;
    std::int64_t disk_misses = 0, disk_waits = 0, disk_wait_us = 0;
    double hits_per_s = 0, lookups_per_s = 0;
  };

  void take_rates(const Node& node, Counters& counters, Load& load);
  void add_up(const Survey& survey);
  void add_up_groups(const Survey& survey);

  std::map<std::string, Counters> counters_;
  std::map<std::string, Load> loads_;
  Load total_;
};

}  // namespace banyan::dashboard

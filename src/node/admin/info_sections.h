// The sections of INFO. Each function returns the lines of one section, without the headline:
// "role:master", each with CR and LF.
//
// Threads   Under the exclusive gate, on any worker's thread.
#pragma once

#include <string>

#include "data/store/visible_keys.h"
#include "dispatch/stats.h"
#include "node/info.h"

namespace banyan::node {

// The sums of the workers' statistics.
struct NodeTotals {
  std::uint64_t commands = 0, tool_commands = 0, error_replies = 0;
  std::uint64_t input_bytes = 0, output_bytes = 0, reads = 0, writes = 0;
  std::uint64_t turns = 0;
  std::uint64_t input_limit_disconnections = 0, output_limit_disconnections = 0;
  Ticks command_ticks = 0;
  commands::KeyCounters keys;  // without the lookups of tools
};
NodeTotals totals_of(Node& node);

// The sums of the workers' statistics about one command.
struct CommandTotals {
  std::uint64_t calls = 0, rejected = 0, failed = 0;
  Ticks ticks = 0;
  std::uint64_t latency_count = 0;
  dispatch::LatencyHistogram latency;
};
CommandTotals command_totals(Node& node, std::uint32_t id);

std::string server_info(Node& node);
std::string clients_info(Node& node);
std::string memory_info(Node& node);
std::string persistence_info(Node& node);  // info_persistence.cc
std::string search_info(Node& node);
std::string links_info(Node& node);  // info_links.cc
std::string stats_info(Node& node);
std::string cpu_info(Node& node);
std::string command_stats_info(Node& node);
std::string error_stats_info(Node& node);
std::string latency_stats_info(Node& node);
std::string cluster_info(Node& node);
std::string keyspace_info(Node& node);
std::string workers_info(Node& node);
std::string debug_info(Node& node);

// All sections except those that are shown only by name.
std::string all_info(Node& node);

// The time within which `percent` per cent of the calls ended.
Ticks percentile_of(const CommandTotals& totals, double percent);
// How many calls ended within 1, 2, 4 ... microseconds, without the steps that add none.
using Distribution = std::vector<std::pair<std::int64_t, std::uint64_t>>;
Distribution distribution_of(const CommandTotals& totals, const Metrics& metrics);

// The mean remaining time of a sample of a database's keys with an expiry.
std::int64_t mean_ttl_ms(const store::VisibleKeys& keys, UnixMs now);

// info_keysizes.cc
std::string keysizes_info(Node& node);

}  // namespace banyan::node

// Settings: what a node was told, as typed fields in groups. The initialisers are the defaults
// (Redis 7.2's); names, ranges and flags of the directives are in the table_*.cc files.
//
// Vocabulary   A *directive* is a line of a configuration file; a *setting* is what CONFIG SET and
//              CONFIG GET see; most directives are settings. A *raw line* is a directive whose
//              meaning belongs to another folder (users, Sentinel): kept as words.
// Invariants   Durations fit in 68 years, so adding one to the present time never overflows.
// Threads      None; a value.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "config/choices.h"
#include "config/settings_data.h"
#include "config/settings_server.h"
#include "config/settings_unused.h"
#include "config/time_series.h"

namespace banyan::config {

struct RawLine {
  std::vector<std::string> words;  // without the directive's own name
  std::string file;                // where it stood, for error messages
  std::size_t line = 0;

  std::string place() const { return "line " + std::to_string(line) + " of " + file; }
  friend bool operator==(const RawLine& a, const RawLine& b) { return a.words == b.words; }
};

// One of several sites that all take writes.
struct ActiveSite {
  std::string name;  // empty: there is one site
  struct Peer {
    std::string name, host;
    std::uint16_t port = 0;  // 0: its writes come through other sites
    friend bool operator==(const Peer&, const Peer&) = default;
  };
  std::vector<Peer> peers;
  struct Home {
    std::string pattern, site;
    friend bool operator==(const Home&, const Home&) = default;
  };
  std::vector<Home> homes;
  friend bool operator==(const ActiveSite&, const ActiveSite&) = default;
};

inline constexpr std::chrono::milliseconds kPrimaryMaxLagMin{500}, kPrimaryMaxLagMax{600'000};

inline constexpr std::string_view kReplicaModules[] = {"bf", "timeseries", "json"};

struct Replication {
  std::string primary_host;  // empty = this node is a primary
  std::uint16_t primary_port = 0;
  std::string primary_user, primary_password, primary_password_file;
  bool serve_stale_data = true, read_only = true, ignore_maxmemory = true, lazy_flush = false;
  bool ignore_disk_write_errors = false, announced = true;
  int replica_modules = 0;  // bit i stands for kReplicaModules[i]
  int priority = 100;       // 0 = never promote
  std::string announce_ip;
  std::uint16_t announce_port = 0;
  std::chrono::seconds timeout{60}, ping_period{10};
  bool disable_tcp_nodelay = false;
  bool diskless_sync = true;
  std::chrono::seconds diskless_sync_delay{1};
  std::int64_t diskless_sync_replicas_max = 0;
  DisklessLoad diskless_load = DisklessLoad::disabled;
  bool dual_channel = false;
  std::int64_t backlog_bytes = 1024 * 1024, backlog_disk_bytes = 0;
  Compression compression = Compression::no;
  std::chrono::seconds backlog_ttl{3600};                         // 0 = keep for ever
  std::int64_t dropped_writes_bytes_max = std::int64_t{1} << 30;  // 0 = save none
  std::int64_t min_replicas_to_write = 0;
  std::chrono::seconds min_replicas_max_lag{10};
  std::chrono::milliseconds replica_max_lag{0};  // 0 = reads are never refused for it
  std::chrono::milliseconds primary_max_lag{0};  // 0 = writes are never refused for it
  std::chrono::milliseconds primary_lease{0};    // 0 = writes need no Sentinel's word
  AckMode ack_mode = AckMode::async;
  std::vector<std::string> voters;  // "host:port"
  std::chrono::milliseconds ack_timeout{1000};
  bool linearizable_reads = false;
  ActiveSite active;
  std::string active_user, active_password;
  std::int64_t active_backlog_bytes = std::int64_t{1} << 30;
  std::int64_t active_backlog_disk_bytes = std::int64_t{16} << 30;
  std::chrono::milliseconds active_max_lag{0};
  std::chrono::milliseconds active_catch_up_timeout{3000};  // 0 = no limit
  std::int64_t active_conflicts_max = 1024;
  bool active_compression = false;
  bool import_mode = false;
  PropagationErrors propagation_errors = PropagationErrors::ignore;

  bool needs_quorum() const { return ack_mode == AckMode::quorum; }
  friend bool operator==(const Replication&, const Replication&) = default;
};

struct Cluster {
  bool enabled = false;
  int databases = 1;
  std::string config_file = "nodes.conf";
  std::chrono::milliseconds node_timeout{15000}, ping_interval{0}, manual_failover_timeout{5000};
  std::uint16_t port = 0;  // 0 = the data port + 10000
  std::string announce_ip, announce_client_ipv4, announce_client_ipv6;
  std::string announce_hostname, announce_human_nodename;
  std::uint16_t announce_port = 0, announce_tls_port = 0, announce_bus_port = 0;
  EndpointType preferred_endpoint = EndpointType::ip;
  int replica_validity_factor = 10, migration_barrier = 1;
  bool replica_no_failover = false, replica_migration = true, require_full_coverage = true;
  bool reads_when_down = false, sharded_pubsub_when_down = true;
  std::int64_t link_send_buffer_max_bytes = 0;
  std::chrono::seconds blacklist_ttl{60};
  SlotMeasures slot_stats;
  std::uint16_t announce_client_port = 0, announce_client_tls_port = 0;
  bool mixed_slots = false;
  std::size_t migration_log_max_length = 1000;
  std::int64_t migration_unsent_max_bytes = 0;  // -1: any number
  friend bool operator==(const Cluster&, const Cluster&) = default;
};

struct RenamedCommand {
  std::string from, to;  // `to` empty: the command is removed
  std::string place;     // where it stood, for error messages
  friend bool operator==(const RenamedCommand& a, const RenamedCommand& b) {
    return a.from == b.from && a.to == b.to;
  }
};

struct Security {
  std::string password, password_file;
  std::string acl_file;
  PubsubDefault pubsub_default = PubsubDefault::reset_channels;
  std::uint64_t acl_log_length_max = 128;
  Allowed protected_configs = Allowed::no, debug_command = Allowed::no,
          module_command = Allowed::no;
  SanitizePayload sanitize_payload = SanitizePayload::no;
  std::vector<RawLine> users, roles;
  std::vector<RenamedCommand> renamed_commands;
  friend bool operator==(const Security&, const Security&) = default;
};

// The defaults and limits of queries. For a limit, -1 means that there is none.
struct Search {
  unsigned dialect = 1, scorer = 0, tanh_factor = 4, prefix_min = 1;
  std::int64_t results_max = 1'000'000, aggregated_max = -1, groups_max = -1;
  std::chrono::milliseconds cursor_idle_max{300'000};
  // The following ones have no effect.
  int on_timeout = 0, on_lack_of_memory = 0;
  std::int64_t expansions_max = 200, stemmed_min = 4, slop_between_texts = 100, workers = 0;
  std::int64_t collection_seconds = 30, collection_min = 100, foreground_timeout = 0,
               cursors_max = 128;
  bool has_unstable_features = false;
  friend bool operator==(const Search&, const Search&) = default;
};

struct Settings {
  Network network;
  Tls tls;
  Process process;
  Logging logging;
  Replication replication;
  Persistence persistence;
  Memory memory;
  Encodings encodings;
  Cluster cluster;
  Security security;
  Limits limits;
  Search search;
  TimeSeries time_series;
  Unused unused;
  std::vector<RawLine> sentinel;  // `sentinel ...` lines, only in Sentinel mode
  friend bool operator==(const Settings&, const Settings&) = default;
};

inline bool replicas_have_module(const Settings& settings, std::string_view name) {
  for (std::size_t i = 0; i < std::size(kReplicaModules); ++i)
    if (kReplicaModules[i] == name) return (settings.replication.replica_modules >> i & 1) != 0;
  return false;
}

// `hz` is a hint: what is outside is accepted and moved to the nearer end.
inline constexpr int kHzMin = 1, kHzMax = 500;

// How many worker threads `threads` means on a machine with `cores` cores.
inline std::uint32_t worker_count(const Settings& settings, std::uint32_t cores) {
  if (settings.process.threads > 0) return settings.process.threads;
  return cores > 1 ? cores - 1 : 1;
}

}  // namespace banyan::config

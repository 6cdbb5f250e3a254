// Policy: the state of the node that restricts commands in addition to their specs, such as its
// role, loading and limits.
//
// Invariants   `restricted` is true whenever any rule could refuse or hold back a command that its
//              spec allows; refresh() keeps it so. In the usual case dispatch tests this one bool,
//              and whether a lease was over when the worker entered the gate.
// Threads      Changed under the exclusive gate; read inside the gate. Atomic members: any time.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"

namespace banyan::dispatch {

enum class PauseKind : std::uint8_t { none, write, all };

// The clients that a primary serves in a group with leases (replication::Leadership).
enum class Standing : std::uint8_t {
  leads,   // serves all clients
  asks,    // is finding out which node leads, and refuses data commands meanwhile
  behind,  // also refuses them, and wants to be replaced
};

// Whether the disk keeps replies waiting (storage::DiskWatch).
enum class Disk : std::uint8_t {
  works,
  stalls,  // commands are admitted, but their replies wait
  hangs,   // writes are refused, and reads are answered without the disk
};

// The time until which a primary may accept and acknowledge writes. Any thread.
class WriteLease {
 public:
  static constexpr Instant kForEver = Instant::max();

  void set(Instant until) { until_.store(until, std::memory_order_relaxed); }
  bool is_limited() const { return until_.load(std::memory_order_relaxed) != kForEver; }
  bool is_over(Instant now) const { return now >= until_.load(std::memory_order_relaxed); }

 private:
  std::atomic<Instant> until_ = kForEver;
};

// The bytes that moves may still add to the log before they wait for the replicas
// (replication::ImportPace). Any thread.
class ImportCredit {
 public:
  // Spending for years leaves more than half of it.
  static constexpr std::int64_t kUnlimited = INT64_MAX;

  std::int64_t replace(std::int64_t bytes) { return bytes_.exchange(bytes); }  // returns the rest
  void spend(std::int64_t bytes) { bytes_ -= bytes; }
  bool is_limited() const { return bytes_ < kUnlimited / 2; }
  bool is_spent() const { return bytes_ <= 0; }

 private:
  std::atomic<std::int64_t> bytes_ = kUnlimited;
};

// Keys that only one site writes (active-home). The first pattern that matches a key counts.
struct Home {
  std::string pattern, site;  // the site is empty for an exception, which this site may write
};

// What the primary of an active site refuses until it has caught up with the other sites.
struct SiteWait {
  enum class Scope : std::uint8_t { nothing, home_keys, data, data_and_ping };
  Scope scope = Scope::nothing;
  std::string error = {};
  friend bool operator==(const SiteWait&, const SiteWait&) = default;
};

struct Policy {
  bool loading = false;
  bool is_replica = false;
  std::string primary = {};  // of a replica: host:port
  bool replica_read_only = true;
  bool link_is_up = true;  // replica: in step with its primary
  bool serve_stale_data = true;
  bool lacks_data = false;            // replica: it has not received its primary's data yet
  std::string failed_write = {};      // replica: why its data differ from its primary's
  bool save_failed = false;           // stop-writes-on-bgsave-error is in force
  std::string aof_error = {};         // why the append-only file cannot be written
  std::string data_disk_error = {};   // why cold values cannot be read
  bool lacks_good_replicas = false;   // min-replicas-to-write is not met
  bool replicas_lag = false;          // all of them, by more than primary-max-lag
  std::string lag_cause = {};         // the explanation, if more replicas would not help
  PauseKind pause = PauseKind::none;  // the strictest in force
  Instant paused_since{};
  bool hands_over = false;     // the pause is that of FAILOVER
  bool awaits_memory = false;  // writes are paused until data in transit take less memory
  bool imports = false;        // import-mode
  Disk disk = Disk::works;
  Standing standing = Standing::leads;
  bool is_monitored = false;           // a client is running MONITOR
  bool debug_command_allowed = false;  // for this node; else only with enable-debug-command local

  std::vector<Home> other_homes = {};
  bool site_lags = false;  // another site exceeds active-max-lag
  SiteWait site_wait = {};
  // After a failover, Sentinels tell a replica to disconnect all its clients. This is the time at
  // which that last happened here. is_misdirected() in admission.h explains its use.
  Instant dismissed_clients_at = Instant::max();

  bool restricted = false;
  WriteLease lease = {};
  // With primary-max-lag, writers wait after this time. They get an error if `replicas_lag` is set.
  WriteLease lag_lease = {};
  ImportCredit import_credit = {};
  // The time at which a replica's lag will exceed replica-max-lag, unless it hears from its primary
  // before then.
  std::atomic<Instant> fresh_until = Instant::max();
  std::atomic<bool> has_replicas = false;  // some replica is in step and could take over
  // In quorum mode: reads are admitted, but their replies wait for a majority that is missing.
  std::atomic<bool> lacks_confirmation = false;
  void refresh() {
    restricted = loading || imports || is_replica || save_failed || !aof_error.empty() ||
                 lacks_good_replicas || replicas_lag || is_monitored || pause != PauseKind::none ||
                 standing != Standing::leads || !other_homes.empty() || site_lags ||
                 site_wait.scope != SiteWait::Scope::nothing || disk != Disk::works ||
                 !data_disk_error.empty();
  }
};

}  // namespace banyan::dispatch

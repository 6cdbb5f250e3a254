// Info: the fields of a server's INFO that Sentinel needs.
//
// Invariants   Parsing always succeeds: a missing or invalid field gets its default.
// Threads      None; values.
#pragma once

#include <cstdint>
#include <vector>

#include "protocols/quorum/history.h"
#include "protocols/sentinel/types.h"

namespace banyan::sentinel {

struct Info {
  std::string run_id;
  bool is_ours = false;  // of the same make as this Sentinel
  std::string replid;    // of the history that its data belong to
  quorum::History history;
  bool is_replica = false;
  std::vector<Address> replicas;  // that a primary knows
  std::int64_t offset = 0;        // how much data it has
  bool has_keys = false;
  bool is_loading = false;       // its data, from a file
  bool is_indexing = false;      // it cannot search yet
  bool is_handing_over = false;  // it is running FAILOVER
  bool has_quorum = false;       // repl-ack-mode quorum
  bool is_voter = false;         // and it is in repl-voters
  // Of Banyan servers: the number of writes dropped since the start because the new primary did not
  // have them, and the last file with such writes.
  std::int64_t dropped_writes = 0;
  std::string dropped_file;
  quorum::Tenure tenure = quorum::Tenure::settled;  // of a primary
  Duration lag_bound{};                             // primary-max-lag
  // Of a Banyan primary:
  bool is_behind = false;                // it has restarted, and a replica has writes that it lacks
  bool is_asking = false;                // it has restarted, and serves no clients yet
  bool is_restored = false;              // an administrator has declared its data to be a restore
  bool is_leaving = false;               // it wants to hand its role over and shut down
  std::vector<Address> better_replicas;  // for which it has stepped down; they are not connected
  std::vector<Address> refused_replicas;  // that cannot hold its data, and get no writes
  // Of a replica:
  Address primary;
  bool is_link_up = false;
  Duration link_down{};          // since when; 0 when it is up
  bool has_only_loaded = false;  // its files; it has not been in step since its start
  bool is_syncing = false;       // it receives or loads a snapshot of its primary
  bool refuses_copy = false;     // it keeps writes that its primary lacks
  std::int64_t priority = 100;
  std::int64_t acl_changes = 0;  // grows whenever a user is changed
  bool is_announced = true;
};

Info parse_info(Bytes text);

}  // namespace banyan::sentinel

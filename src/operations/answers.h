// Answers: what servers say of themselves and of others, read from their replies.
//
// Invariants   What is absent or cannot be read keeps its default: servers of several makes and
//              versions are asked.
// Threads      None; pure functions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/backup_ages.h"
#include "base/env.h"
#include "base/take_until.h"
#include "resp/value.h"

namespace banyan::dashboard {

// INFO of one server.
struct Facts {
  struct Replica {  // as its primary sees it
    std::string address;
    std::int64_t offset = 0;
    // How old the oldest missing write was at its last acknowledgement, and any delay of the next
    // one. Redis reports only that delay, in whole seconds.
    std::int64_t lag_ms = 0;
  };
  struct Site {  // another active site
    std::string name, state;
    std::int64_t lag_ms = 0;
  };
  std::string run_id = {}, version = {}, zone = {};
  std::string mode = {};                  // "standalone", "sentinel", "cluster"
  std::vector<std::string> watched = {};  // of a Sentinel: names of groups
  bool is_replica = false, is_linked = false, is_loading = false;
  std::string copy_error{};       // why a replica is no copy, as in "cannot apply ..."
  std::string dropped_file = {};  // with writes that a new primary did not have
  std::string primary = {};       // address, of a replica
  BackupAges backup = {};
  std::vector<Replica> replicas = {};
  std::vector<Replica> relays = {};  // programs that follow it without keeping a copy
  std::string site = {};             // its name as an active site
  std::vector<Site> sites = {};
  std::int64_t priority = 100;  // 0: as a replica, it is never promoted automatically
  bool needs_replica = false;   // min-replicas-to-write is set
  bool needs_lease = false;     // it accepts writes only while most of its Sentinels answer
  std::int64_t offset = 0;
  std::int64_t memory = 0, memory_max = 0;  // bytes; 0: no limit
  std::int64_t requests = 0;                // per second
  std::int64_t clients = 0, keys = 0, uptime_s = 0, channels = 0;
  std::map<std::int64_t, std::int64_t> keys_by_database = {};
  std::int64_t commands = 0, cpu_ms = 0, hits = 0, misses = 0, evictions = 0;  // since its start
  // Why it does not serve them. Empty: it does, or it is a server that does not say.
  std::string reads_refusal = {}, writes_refusal = {};
  // In quorum mode: its name as a voter, all voters, and whether it has all that it confirmed.
  std::string voter = {}, voters = {};
  bool is_complete = false;
  bool is_in_quorum_mode = false;
};
Facts read_info(Bytes text);

// Of INFO commandstats latencystats.
struct CommandStats {
  std::string name;
  std::int64_t calls = 0, us = 0, p99_us = 0;
};
std::vector<CommandStats> read_command_stats(Bytes text);

// CLUSTER NODES.
struct ClusterNode {
  std::string id, address, primary_id;  // the last is empty for a primary
  std::string bus_port = {};
  bool has_failed = false, is_self = false;
  bool is_connected = false, is_joining = false;
  bool never_stands = false;  // cluster-replica-no-failover is set
  std::int64_t epoch = 0;
  std::vector<std::pair<int, int>> slots = {};  // from, to
};
std::vector<ClusterNode> read_cluster_nodes(Bytes text);

// SENTINEL MASTER, REPLICAS and SENTINELS.
struct Watched {
  std::string address;
  bool is_down = false;
  std::int64_t quorum = 0;
  std::string flags = {}, run_id = {};
  bool is_linked = false;  // of a replica
};
std::vector<Watched> read_watched(const resp::Value& reply);

std::string address_text(Bytes host, Bytes port);  // "[::1]:6379"
std::optional<Address> parse_address(Bytes text);

}  // namespace banyan::dashboard

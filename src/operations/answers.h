// Parses what servers report about themselves and about other nodes.
//
// Invariants   A field that is missing or cannot be parsed keeps its default, because the servers
//              may be different products and versions.
// Threads      None; pure functions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/backup_ages.h"
#include "base/certificate_times.h"
#include "base/env.h"
#include "base/take_until.h"
#include "resp/value.h"
#include "topology/cluster_nodes.h"

namespace banyan::operations {

// Why a server refuses commands, by the code of its error.
enum class Refusal : std::uint8_t { none, memory, disk, replicas, cluster, pause, site_lag, other };
Refusal refusal_of(Bytes error);
inline constexpr Bytes kNoRoomForClients = "ERR max number of clients";
// Whether an error reply is about who asks, so that other clients may well be served. The name of
// the command may stand before it.
bool concerns_login(Bytes error);

// The parsed INFO reply of one server.
struct Facts {
  struct Replica {  // as its primary sees it
    std::string address;
    std::int64_t offset = 0;
    // The age of the oldest write that the replica lacked at its last acknowledgement, plus any
    // delay of the next acknowledgement. Redis reports only that delay, in whole seconds.
    std::int64_t lag_ms = 0;
    bool is_unheard = false;  // it has missed several acknowledgements
  };
  struct Site {  // another active site
    std::string name, state;
    std::int64_t lag_ms = 0;
  };
  struct LinkError {               // of a link that is failing now
    std::string peer, name, text;  // `name` is that of the group or the site
  };
  struct Index {  // INFO lists only the notable ones
    std::string name, state;
    std::int64_t percent = 0, failures = 0, memory = 0;
  };
  struct DataDisk {           // for values that do not fit into the memory
    std::string status = {};  // empty if the server has never had data-disk-size
    std::int64_t capacity = 0, values = 0, value_bytes = 0, movable_memory = 0;
    std::int64_t misses = 0, waits = 0, wait_us = 0;  // since the server started

    // Returns true if the disk, and not the memory, decides when the server is full.
    bool is_the_limit() const { return status == "ok" || status == "full"; }
  };
  std::string run_id = {}, version = {}, zone = {}, config_file = {};
  std::string mode = {};                  // "standalone", "sentinel", "cluster"
  std::vector<std::string> watched = {};  // the names of the groups that a Sentinel monitors
  bool is_replica = false, is_linked = false, is_loading = false;
  std::string copy_error{};          // why a replica cannot stay in sync, as in "cannot apply ..."
  bool refuses_copy = false;         // that is because it keeps writes that its primary lacks
  std::string dropped_file = {};     // the file that holds writes that a new primary lacked
  std::string primary = {};          // the address of a replica's primary
  std::string disk_error = {};       // as in "cannot write its append-only file"
  std::string refused_replica = {};  // the address of a replica that cannot hold its data
  std::vector<LinkError> link_errors = {};
  CertificateTimes certificates = {};     // the time that they have left
  std::optional<BackupAges> backup = {};  // if a backup program has reported to it
  std::vector<Replica> replicas = {};
  std::vector<Replica> relays = {};  // programs that replicate from it but keep no copy
  std::string site = {};             // its name as an active site
  std::vector<Site> sites = {};
  bool has_aof = true, lacks_site_data = false;
  bool has_wrong_login = false;    // its own users refuse its masteruser and masterauth
  bool is_tilted = false;          // a Sentinel that distrusts its clock, and so does not act
  std::int64_t priority = 100;     // 0: as a replica, it is never promoted automatically
  bool needs_replica = false;      // min-replicas-to-write is set
  std::int64_t good_replicas = 0;  // those that count for it
  std::int64_t lag_bound_ms = 0;   // primary-max-lag
  bool delays_writes = false;      // no replica is within that bound
  bool needs_lease = false;        // it accepts writes only while most of its Sentinels answer
  bool lacks_lease = false;
  std::int64_t unsaved_slots = 0;  // their keys have been moved here, and are not in its files yet
  std::int64_t kept_slots = 0;     // it has moved them away, but may have their only saved copy
  std::int64_t offset = 0;
  std::int64_t memory = 0, memory_max = 0;  // bytes; 0: no limit
  std::int64_t machine_memory = 0, memory_budget = 0;
  DataDisk disk = {};
  // While it refuses writes for lack of memory: the name of the setting whose limit it has reached,
  // and the list of what takes the memory, the largest first.
  std::string full_limit = {}, memory_holders = {};
  std::int64_t requests = 0;  // per second
  std::int64_t clients = 0, clients_max = 0, keys = 0, uptime_s = 0, channels = 0;
  std::map<std::int64_t, std::int64_t> keys_by_database = {};
  std::int64_t workers = 0;  // threads; 0: it does not report them
  UnixMs clock_ms = 0;
  // Since the server started.
  std::int64_t net_bytes = 0;  // to and from its clients
  std::int64_t commands = 0, cpu_ms = 0, hits = 0, misses = 0, evictions = 0, errors = 0;
  std::int64_t tool_commands = -1;  // their share in `commands`; -1: the server does not report it
  // Why the server refuses reads or writes. Empty if it serves them, or does not report this.
  std::string reads_refusal = {}, writes_refusal = {};
  // It serves reads, but cannot search until it has built its indexes. It is then not ready.
  bool is_indexing = false;
  std::int64_t index_count = 0, index_memory = 0;
  std::vector<Index> indexes = {};
  std::optional<std::int64_t> open_slot = {};  // it blocks all searches
  bool reports_service = false;                // it tells these itself
  // In quorum mode: the server's name as a voter, the names of all voters, and whether the server
  // still has every write that it acknowledged.
  std::string voter = {}, voters = {};
  bool is_complete = false;
  bool is_in_quorum_mode = false, is_elected = false;

  std::int64_t data() const { return memory + disk.value_bytes; }
  std::int64_t fixed_memory() const;  // what cannot move to the disk
  // Returns how far data() can grow with keys like the present ones, or 0 if there is no limit.
  std::int64_t data_max() const;
  const LinkError* link_error(Bytes peer) const;  // null if there is none
};
Facts read_info(Bytes text);
// Returns why the server `name` keeps a cluster from removing servers, or an empty text. The source
// of a move may go only when the keys are saved
// (docs/decisions/0079-one-rule-for-handing-data-over.md).
std::string awaited_save(Bytes name, const Facts& facts, bool is_leaver);
// Splits a list at blanks and commas.
std::vector<std::string> words_in(Bytes text);

// One command in the reply to INFO commandstats latencystats.
struct CommandStats {
  std::string name;
  std::int64_t calls = 0, us = 0, p99_us = 0;
};
std::vector<CommandStats> read_command_stats(Bytes text);

using topology::ClusterNode;
using topology::read_cluster_nodes;

// One node in the reply to SENTINEL MASTER, REPLICAS or SENTINELS.
struct Watched {
  std::string address;
  bool is_down = false;
  std::int64_t quorum = 0;
  std::string flags = {}, run_id = {};
  bool is_linked = false;  // a replica is connected to its primary
  bool is_reached = true;  // the Sentinel is connected to it, and gets valid replies in time
  std::string missing_rights = {};  // of the Sentinel's user on that server
};
std::vector<Watched> read_watched(const resp::Value& reply);

std::string address_text(Bytes host, Bytes port);  // "[::1]:6379"
std::optional<Address> parse_address(Bytes text);

}  // namespace banyan::operations

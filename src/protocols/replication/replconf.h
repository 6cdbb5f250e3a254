// REPLCONF: what a replica reports about itself.
//
// Invariants   Options are applied in order. At the first invalid one the rest is ignored, and the
//              error is the reply, as in Redis. What is stored is safe to print in INFO: no control
//              characters, no spaces, no commas.
// Threads      None.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocols/quorum/history.h"
#include "protocols/replication/extensions.h"

namespace banyan::replication {

// The kind of snapshot that this replica needs. Replicas share a snapshot only if they need the
// same kind.
struct SnapshotFilter {
  bool exclude_data = false;
  bool exclude_functions = false;
  bool is_for_other_family = false;  // for Valkey while files are for Redis, or the reverse
  bool operator==(const SnapshotFilter&) const = default;
  bool is_filtered() const { return exclude_data || exclude_functions; }
  // Such a snapshot must not go through a file, which would replace the snapshot that the operator
  // expects.
  bool needs_socket() const { return is_filtered() || is_for_other_family; }
};

// What a replica announces to get the newest format from Valkey.
inline constexpr std::string_view kValkeyVersionAnnounced = "9.0.0";

struct ReplicaProfile {
  int listening_port = 0;
  std::string ip_address{};
  std::string version{};
  bool capa_eof = false;
  bool capa_psync2 = false;
  bool capa_history = false;  // Banyan only: it wants to know our previous histories
  bool fetches = false;       // an elected voter that copies our data although we do not lead
  bool capa_zstd = false;     // Banyan only: it wants all that it receives compressed
  bool is_redis_8 = false;    // it has offered a second channel for the snapshot
  bool capa_quorum = false;   // Banyan only: it is in quorum mode, and keeps its promises
  std::set<Extension> extensions{};  // Banyan only: those that it has announced
  // Banyan only (safekeeping.h). A replica that claims the primary's role reports where its last
  // write ends.
  bool tells_claims = false;
  std::optional<std::int64_t> claimed_write{};
  std::optional<quorum::History> history{};
  bool rdb_only = false;
  SnapshotFilter filter;
  std::string group{}, voter{};  // sent by voters; see ReplicaLink::Settings

  // A replica without a port is a tool, which only passes on what it receives.
  bool keeps_no_keys() const { return rdb_only || filter.exclude_data || listening_port == 0; }
  bool can_hold(Extension extension) const {
    return keeps_no_keys() || extensions.contains(extension) ||
           (extension == kRecentRelease && !capa_history) ||
           (is_redis_8 && is_in_redis_8(extension));
  }
  // Only Banyan reads the formats of both Redis 8.8 and Valkey 9.1.
  bool reads_all_formats() const { return extensions.contains(kStreamsOfRedis8); }
  // Our replicas announce that version too, so that Valkey sends them its own format.
  bool is_valkey_9() const;
};

// A Banyan replica that no failover would promote adds this word and `1` to each acknowledgement.
// Redis and Valkey ignore those two words.
inline constexpr std::string_view kNeverLeads = "banyan-never-leads";
// A replica that cannot search yet adds this word in the same way.
inline constexpr std::string_view kIsIndexing = "banyan-indexing";

struct Ack {
  std::int64_t offset = 0;
  std::optional<std::int64_t> fsynced;
  bool never_leads = false, is_indexing = false;
};

struct ReplConfOutcome {
  enum class Kind : std::uint8_t { ok, ack, get_ack, nothing };
  Kind kind = Kind::ok;  // only `ok` is answered
  Ack ack;
};

// `words`: what follows REPLCONF.
Result<ReplConfOutcome> apply_replconf(const std::vector<std::string>& words,
                                       ReplicaProfile& profile);

}  // namespace banyan::replication

// Setup and Event: the deployment that a search starts from, and what may happen to it.
//
// Vocabulary   The servers of the group are a, b and c. In a cluster, x is the primary of another
//              shard. A *topic* selects the kinds of events. The number of sequences grows with a
//              power of that selection's size, so no search has all kinds.
// Threads      None; values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace banyan::sim::histories {

inline constexpr std::size_t kServers = 3;            // of the group
inline constexpr std::size_t kOtherShard = kServers;  // the number of x
inline constexpr std::size_t kHoldersMax = kServers + 1;

struct Event {
  enum class Kind : std::uint8_t {
    write,
    absence,  // longer than any timeout; slow loads end with it
    failover,
    force,  // SENTINEL FAILOVER with FORCE
    flush,
    snapshot_all,
    rewrite_all,
    stop_all,     // the replicas first
    crash_all,    // the group, but not its arbiter
    restart_all,  // cleanly
    switch_all,   // the same, with the opposite value of appendonly
    blackout,     // all machines lose power, also the arbiter's, and start again
    move,         // of the slot that has the data, to the other shard or back
    move_by_keys,
    move_and_blackout,  // as soon as the new owner is known
    // The following ones concern a running server,
    snapshot,
    stop,
    crash,
    promote,  // by hand; the operator then writes to it
    // and these one that is down.
    start,
    start_empty,
    start_older,
    start_original,  // with its first configuration; in a cluster, with its first nodes.conf
    start_slow,
    restore,        // declared, of its own first snapshot
    restore_plain,  // the same data in a file without a history
  };
  Kind kind = Kind::write;
  std::size_t server = 0;

  bool has_server() const { return kind >= Kind::snapshot; }
  bool is_start() const { return kind >= Kind::start; }
  std::string text() const;  // "write", "crash-a", "start-empty-a"
};

enum class Mode : std::uint8_t { sentinel, leases, cluster, quorum };
// All servers have save points. With `mixed`, only b has an append-only file.
enum class Storage : std::uint8_t { snapshots, aof, mixed };
enum class Topic : std::uint8_t { roles, files, loads, restores, slots };

struct Setup {
  Mode mode = Mode::sentinel;
  Storage storage = Storage::snapshots;
  Topic topic = Topic::roles;

  // MODE[-STORAGE][-TOPIC], such as "leases-mixed-loads". Quorum mode implies `aof`, and `slots`
  // needs a cluster.
  static std::optional<Setup> parse(Bytes name);
  std::string name() const;

  // The number of servers that can hold the data.
  std::size_t holders() const { return topic == Topic::slots ? kHoldersMax : kServers; }
  std::vector<Event> events() const;
};

}  // namespace banyan::sim::histories

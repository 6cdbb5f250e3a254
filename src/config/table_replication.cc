#include "config/specials.h"
#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using In = Path<&Settings::replication, Field>;

constexpr ChoiceName kDisklessLoad[] = {
    {"disabled", int(DisklessLoad::disabled)},
    {"on-empty-db", int(DisklessLoad::on_empty_db)},
    {"swapdb", int(DisklessLoad::swapdb)},
    // Nothing reads the value. These two are kept apart because each product refuses the other's.
    {"flushdb", int(DisklessLoad::swapdb) + 1},            // Redis
    {"flush-before-load", int(DisklessLoad::swapdb) + 2},  // Valkey
};
constexpr ChoiceName kAckModes[] = {
    {"async", int(AckMode::async)},
    {"quorum", int(AckMode::quorum)},
};
constexpr ChoiceName kPropagationErrors[] = {
    {"ignore", int(PropagationErrors::ignore)},
    {"panic", int(PropagationErrors::panic)},
    {"panic-on-replicas", int(PropagationErrors::panic_on_replicas)},
    {"skip", int(PropagationErrors::skip)},
};

constexpr Setting kTable[] = {
    {.name = "replicaof",
     .aliases = {{{"slaveof"}}},
     .kind = kReplicaOf,
     .flags = Flag::immutable | Flag::several_words,
     .summary = "The host and port of the primary that this node replicates; without it the node "
                "is a primary."},
    {.name = "masteruser",
     .aliases = {{{"primaryuser"}}},
     .kind = optional_text<In<&Replication::primary_user>>(),
     .flags = Flag::sensitive,
     .summary = "The user name with which a replica logs in to its primary."},
    {.name = "masterauth",
     .aliases = {{{"primaryauth"}}},
     .kind = optional_text<In<&Replication::primary_password>>(),
     .flags = Flag::sensitive,
     .summary = "The password with which a replica logs in to its primary."},
    {.name = "masterauth-file",
     .aliases = {{{"primaryauth-file"}}},
     .kind = optional_text<In<&Replication::primary_password_file>>(),
     .flags = Flag::immutable,
     .summary = "A file whose first line is the value of `masterauth`, like `requirepass-file`. A "
                "Sentinel uses it, with `masteruser`, for each group that has no `auth-pass`."},
    {.name = "replica-serve-stale-data",
     .aliases = {{{"slave-serve-stale-data"}}},
     .kind = boolean<In<&Replication::serve_stale_data>>(),
     .summary = "Lets a replica without a link to its primary answer with the data it has; `no` "
                "answers MASTERDOWN."},
    {.name = "replica-read-only",
     .aliases = {{{"slave-read-only"}}},
     .kind = boolean<In<&Replication::read_only>>(),
     .summary = "Refuses writes of clients on a replica."},
    {.name = "replica-ignore-maxmemory",
     .aliases = {{{"slave-ignore-maxmemory"}}},
     .kind = boolean<In<&Replication::ignore_maxmemory>>(),
     .summary =
         "Lets a replica keep all keys of its primary, whatever `maxmemory` says; `no` makes "
         "it evict keys by itself."},
    {.name = "replica-lazy-flush",
     .aliases = {{{"slave-lazy-flush"}}},
     .kind = boolean<In<&Replication::lazy_flush>>(),
     .summary = "No effect: a replica always frees its old data in the background."},
    {.name = "replica-ignore-disk-write-errors",
     .kind = boolean<In<&Replication::ignore_disk_write_errors>>(),
     .summary =
         "No effect: a replica always goes on, and writes to the disk again as soon as it can."},
    {.name = "replica-announced",
     .kind = boolean<In<&Replication::announced>>(),
     .summary = "Lets Sentinel list this replica for clients."},
    {.name = "replica-priority",
     .aliases = {{{"slave-priority"}}},
     .kind = integer<In<&Replication::priority>>(0, kIntMax),
     .summary =
         "Sentinel promotes the replica with the lowest number first, and never one with 0."},
    {.name = "replica-announce-ip",
     .aliases = {{{"slave-announce-ip"}}},
     .kind = optional_text<In<&Replication::announce_ip>>(),
     .summary = "The address that a replica tells its primary and Sentinel instead of its own."},
    {.name = "replica-announce-port",
     .aliases = {{{"slave-announce-port"}}},
     .kind = integer<In<&Replication::announce_port>>(0, 65535),
     .summary = "The port that a replica tells its primary and Sentinel instead of its own; 0 for "
                "its own."},
    {.name = "repl-timeout",
     .kind = integer<In<&Replication::timeout>>(1, kIntMax),
     .extreme = {2, 10},
     .summary =
         "Seconds of silence after which a primary or a replica gives up the link to the other."},
    {.name = "repl-ping-replica-period",
     .aliases = {{{"repl-ping-slave-period"}}},
     .kind = integer<In<&Replication::ping_period>>(1, kIntMax),
     .extreme = {1, 2},
     .summary = "Seconds between pings from a primary to its replicas."},
    {.name = "repl-disable-tcp-nodelay",
     .kind = boolean<In<&Replication::disable_tcp_nodelay>>(),
     .summary =
         "Sends fewer and larger packets to replicas, which receive writes up to 40 ms later."},
    {.name = "repl-diskless-sync",
     .kind = boolean<In<&Replication::diskless_sync>>(),
     .summary =
         "Sends a full synchronisation directly to replicas; `no` saves it to a file first."},
    {.name = "repl-diskless-sync-delay",
     .kind = integer<In<&Replication::diskless_sync_delay>>(0, kIntMax),
     .extreme = {0, 1},
     .summary = "Seconds that a full synchronisation waits for further replicas to join it."},
    {.name = "repl-diskless-sync-max-replicas",
     .kind = integer<In<&Replication::diskless_sync_replicas_max>>(0, kIntMax),
     .extreme = {0, 2},
     .summary = "Starts a full synchronisation early when this many replicas wait; 0 waits for the "
                "whole `repl-diskless-sync-delay`."},
    {.name = "repl-diskless-load",
     .kind = choice<In<&Replication::diskless_load>>(kDisklessLoad),
     .flags = Flag::denied_while_loading,
     .summary =
         "No effect: a replica always loads new data beside its old data and then replaces them."},
    {.name = "dual-channel-replication-enabled",
     .kind = boolean<In<&Replication::dual_channel>>(),
     .effect = Effect::none,
     .summary = "No effect: a full synchronisation and the writes during it share one connection."},
    {.name = "repl-backlog-size",
     .kind = integer<In<&Replication::backlog_bytes>>(1, kInt64Max, Notation::memory),
     .extreme = {16 * 1024, 64 * 1024},
     .summary = "Bytes of recent writes kept for replicas that reconnect, so that they need no "
                "full synchronisation."},
    {.name = "repl-backlog-ttl",
     .kind = integer<In<&Replication::backlog_ttl>>(0, kIntMax),
     .extreme = {1, 10},
     .summary = "Seconds after which a primary without replicas drops the backlog; 0 keeps it."},
    {.name = "dropped-writes-max-size",
     .kind = integer<In<&Replication::dropped_writes_bytes_max>>(0, kInt64Max, Notation::memory),
     .summary = "Bytes for the files in which this server saves writes that its new primary lacks. "
                "The newest file is kept whatever its size. With 0, such writes are lost, as in "
                "Redis."},
    {.name = "min-replicas-to-write",
     .aliases = {{{"min-slaves-to-write"}}},
     .kind = integer<In<&Replication::min_replicas_to_write>>(0, kIntMax),
     .summary = "Refuses writes when fewer replicas than this are connected and up to date; 0 "
                "always accepts them."},
    {.name = "min-replicas-max-lag",
     .aliases = {{{"min-slaves-max-lag"}}},
     .kind = integer<In<&Replication::min_replicas_max_lag>>(0, kIntMax),
     .summary = "Seconds since its last acknowledgement after which a replica does not count for "
                "`min-replicas-to-write`; 0 switches that rule off."},
    {.name = "replica-max-lag",
     .kind = integer<In<&Replication::replica_max_lag>>(0, kMillisecondsMax),
     .flags = Flag::hidden,
     .summary = "Milliseconds by which a replica may lag behind its primary before it refuses "
                "reads; 0 never refuses them, and less than 500 counts as 500."},
    {.name = "primary-lease",
     .kind = integer<In<&Replication::primary_lease>>(0, 10'000),
     .summary = "Milliseconds for which a primary accepts writes after it last heard from a "
                "majority of its Sentinels; 0 sets no limit."},
    {.name = "repl-ack-mode",
     .kind = choice<In<&Replication::ack_mode>>(kAckModes),
     .flags = Flag::immutable,
     .summary = "When writes are answered: once they are run, or once a majority of `repl-voters` "
                "has them (`quorum`)."},
    {.name = "repl-voters",
     .kind = kVoters,
     .flags = Flag::several_words,
     .summary = "The addresses, as host:port, of the nodes whose majority confirms writes and "
                "decides which node leads. Voters store the list, and pass a change on to each "
                "other. A cluster needs none: the voters of a shard are then its nodes."},
    {.name = "repl-ack-timeout",
     .kind = integer<In<&Replication::ack_timeout>>(10, kMillisecondsMax),
     .summary = "Milliseconds after which a write that no majority has confirmed gets -UNCERTAIN, "
                "and further writes are refused."},
    {.name = "linearizable-reads",
     .kind = boolean<In<&Replication::linearizable_reads>>(),
     .summary = "With `repl-ack-mode quorum`: a majority confirms before each read is answered "
                "that this node still leads."},
    {.name = "active-site",
     .kind = kActiveSite,
     .flags = Flag::immutable,
     .summary = "The name of this site, where several sites take writes and agree afterwards."},
    {.name = "active-peer",
     .kind = kActivePeer,
     .flags = Flag::several_words,
     .summary =
         "Of each other site: its name, and the host and port of one of its nodes. A name "
         "may come again with another node; with port 0 its writes come through other sites. "
         "Several lines add up."},
    {.name = "active-home",
     .kind = kActiveHome,
     .flags = Flag::several_words,
     .summary = "Pairs of a pattern and a site: keys that match are written at that site only, the "
                "others refuse it with -HOMESITE. The longest pattern that matches counts. Several "
                "lines add up. ACTIVE HOME overrides them."},
    {.name = "active-user",
     .kind = optional_text<In<&Replication::active_user>>(),
     .flags = Flag::sensitive,
     .summary = "The user name with which a site logs in to the others. It needs `+active` only."},
    {.name = "active-auth",
     .kind = optional_text<In<&Replication::active_password>>(),
     .flags = Flag::sensitive,
     .summary = "The password with which a site logs in to the others; without one, `masteruser` "
                "and `masterauth` are used."},
    {.name = "active-backlog-size",
     .kind = integer<In<&Replication::active_backlog_bytes>>(1, kInt64Max, Notation::memory),
     .summary = "Bytes of memory for the writes that another site lacks. Further writes are kept "
                "on disk."},
    {.name = "active-backlog-disk-size",
     .kind = integer<In<&Replication::active_backlog_disk_bytes>>(0, std::int64_t{128} << 30,
                                                                  Notation::memory),
     .summary = "Bytes of such writes that are kept in `dir`; 0 keeps none there. After a longer "
                "outage, one site needs a full copy of the other."},
    {.name = "active-compression",
     .kind = boolean<In<&Replication::active_compression>>(),
     .summary = "Compresses what this node sends to other sites."},
    {.name = "active-max-lag",
     .kind = integer<In<&Replication::active_max_lag>>(0, kMillisecondsMax),
     .summary = "Milliseconds for which another site may lack a write before this one refuses "
                "further writes; 0 never refuses them."},
    {.name = "active-conflict-log-max-len",
     .kind = integer<In<&Replication::active_conflicts_max>>(0, kInt64Max),
     .summary = "How many lost writes ACTIVE CONFLICTS keeps."},
    {.name = "import-mode",
     .kind = boolean<In<&Replication::import_mode>>(),
     .summary =
         "Stops eviction and expiry in the background while a tool copies data to this primary. "
         "The tool's connection sends CLIENT IMPORT-SOURCE ON, and then also sees expired keys."},
    {.name = "propagation-error-behavior",
     .kind = choice<In<&Replication::propagation_errors>>(kPropagationErrors),
     .summary = "What happens when a write from the primary or from the append-only file fails "
                "here. With `ignore`, a replica stops counting as a copy until it has loaded a new "
                "snapshot, and the file is refused. The two values with `panic` end the process. "
                "`skip` logs the write and goes on without it, as Redis does."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> replication_settings() { return kTable; }

}  // namespace banyan::config

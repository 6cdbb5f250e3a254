#include <fmt/core.h>

#include "base/number.h"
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
constexpr ChoiceName kModules[] = {
    {"none", 0}, {kReplicaModules[0], 1}, {kReplicaModules[1], 2}, {kReplicaModules[2], 4}};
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

constexpr Special kPrimaryMaxLag{
    .assign = [](Settings& settings, Words words, LoadState*) -> Result<> {
      const std::int64_t ms = words.size() == 1 ? parse_int(words[0]).value_or(-1) : -1;
      if (ms != 0 && (ms < kPrimaryMaxLagMin.count() || ms > kPrimaryMaxLagMax.count()))
        return fail(fmt::format("argument must be 0, or between {} and {} milliseconds",
                                kPrimaryMaxLagMin.count(), kPrimaryMaxLagMax.count()));
      settings.replication.primary_max_lag = std::chrono::milliseconds(ms);
      return {};
    },
    .text = [](const Settings& s) { return std::to_string(s.replication.primary_max_lag.count()); },
    .lines =
        [](const Settings& settings, std::string_view name) {
          const std::int64_t ms = settings.replication.primary_max_lag.count();
          return std::vector<Line>{{.text = fmt::format("{} {}", name, ms), .forced = ms != 0}};
        },
    .values = "0, or 500 to 600000"};

constexpr ChoiceName kLinkCompressions[] = {
    {"no", int(Compression::no)},
    {"yes", int(Compression::yes)},
    {"lz4", int(Compression::lz4)},
    {"zstd", int(Compression::zstd)},
};
constexpr Setting kNamedCompression = {
    .name = "repl-compression", .kind = choice<In<&Replication::compression>>(kLinkCompressions)};

// Some builds of Redis 8.10 take a level instead, where 0 means none.
Result<> assign_link_compression(Settings& settings, Words words, LoadState* state) {
  const auto level = parse_unsigned(words[0]);
  if (!level) return assign(kNamedCompression, settings, words, state);
  settings.replication.compression = *level == 0 ? Compression::no : Compression::yes;
  return {};
}

constexpr Special kLinkCompression = {
    .assign = assign_link_compression,
    .text = [](const Settings& s) { return to_text(kNamedCompression, s); },
    .lines = [](const Settings& s, std::string_view) { return to_lines(kNamedCompression, s); },
    .values = "`no`, `yes`, `lz4`, `zstd`"};

constexpr Setting kTable[] = {
    {.name = "replicaof",
     .aliases = {{{"slaveof"}}},
     .kind = kReplicaOf,
     .flags = Flag::immutable | Flag::several_words,
     .summary = "The host and port of the primary that this node replicates. If it is not set, the "
                "node is a primary."},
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
     .summary = "A file whose first line is the value of `masterauth`. It is read in the same way "
                "as `requirepass-file`. A Sentinel uses it, with `masteruser`, for each group that "
                "has no `auth-pass`."},
    {.name = "replica-serve-stale-data",
     .aliases = {{{"slave-serve-stale-data"}}},
     .kind = boolean<In<&Replication::serve_stale_data>>(),
     .summary = "Lets a replica that is disconnected from its primary serve the data that it has. "
                "With `no`, it returns a MASTERDOWN error."},
    {.name = "replica-read-only",
     .aliases = {{{"slave-read-only"}}},
     .kind = boolean<In<&Replication::read_only>>(),
     .summary = "Makes a replica refuse writes from clients."},
    {.name = "replica-ignore-maxmemory",
     .aliases = {{{"slave-ignore-maxmemory"}}},
     .kind = boolean<In<&Replication::ignore_maxmemory>>(),
     .summary = "Lets a replica keep all keys of its primary, regardless of `maxmemory`. With "
                "`no`, the replica evicts keys on its own."},
    {.name = "replicas-have-modules",
     .kind = Choice{.get = [](const Settings& s) { return s.replication.replica_modules; },
                    .set = [](Settings& s, int bits) { s.replication.replica_modules = bits; },
                    .names = kModules,
                    .several = true},
     .flags = Flag::several_words,
     .summary = "Declares which modules all replicas that run Redis have, so that they may follow "
                "while filters and t-digests (`bf`), time series (`timeseries`) or documents "
                "(`json`) exist. With `rdb-format valkey`, `json` also admits Valkey."},
    {.name = "replica-lazy-flush",
     .aliases = {{{"slave-lazy-flush"}}},
     .kind = boolean<In<&Replication::lazy_flush>>(),
     .summary = "No effect: a replica always frees its old data in the background."},
    {.name = "replica-ignore-disk-write-errors",
     .kind = boolean<In<&Replication::ignore_disk_write_errors>>(),
     .summary = "No effect: a replica always keeps running after a disk error, and resumes writing "
                "to the disk as soon as it can."},
    {.name = "replica-announced",
     .kind = boolean<In<&Replication::announced>>(),
     .summary = "Lets Sentinel list this replica for clients."},
    {.name = "replica-priority",
     .aliases = {{{"slave-priority"}}},
     .kind = integer<In<&Replication::priority>>(0, kIntMax),
     .summary = "Sentinel prefers the replica with the lowest value for promotion. A replica with "
                "the value 0 is never promoted."},
    {.name = "replica-announce-ip",
     .aliases = {{{"slave-announce-ip"}}},
     .kind = optional_text<In<&Replication::announce_ip>>(),
     .summary =
         "The address that a replica announces to its primary and to Sentinel instead of its own."},
    {.name = "replica-announce-port",
     .aliases = {{{"slave-announce-port"}}},
     .kind = integer<In<&Replication::announce_port>>(0, 65535),
     .summary = "The port that a replica announces to its primary and to Sentinel; 0 announces the "
                "port on which it listens."},
    {.name = "repl-timeout",
     .kind = integer<In<&Replication::timeout>>(1, kIntMax),
     .extreme = {2, 10},
     .summary = "Seconds without any traffic after which a primary or a replica closes the "
                "replication link."},
    {.name = "repl-ping-replica-period",
     .aliases = {{{"repl-ping-slave-period"}}},
     .kind = integer<In<&Replication::ping_period>>(1, kIntMax),
     .extreme = {1, 2},
     .summary = "Seconds between pings from a primary to its replicas."},
    {.name = "repl-disable-tcp-nodelay",
     .kind = boolean<In<&Replication::disable_tcp_nodelay>>(),
     .summary = "Sends fewer and larger packets to replicas. This can delay writes to the replicas "
                "by up to 40 ms."},
    {.name = "repl-diskless-sync",
     .kind = boolean<In<&Replication::diskless_sync>>(),
     .summary = "Sends the snapshot for a full synchronisation directly to the replicas. With "
                "`no`, it is saved to a file first."},
    {.name = "repl-diskless-sync-delay",
     .kind = integer<In<&Replication::diskless_sync_delay>>(0, kIntMax),
     .extreme = {0, 1},
     .summary = "Seconds that a full synchronisation waits for further replicas to join it."},
    {.name = "repl-diskless-sync-max-replicas",
     .kind = integer<In<&Replication::diskless_sync_replicas_max>>(0, kIntMax),
     .extreme = {0, 2},
     .summary = "Starts a full synchronisation as soon as this many replicas are waiting. With 0, "
                "it always waits for the whole `repl-diskless-sync-delay`."},
    {.name = "repl-diskless-load",
     .kind = choice<In<&Replication::diskless_load>>(kDisklessLoad),
     .flags = Flag::denied_while_loading,
     .summary =
         "No effect: `memory-budget` decides whether a replica loads the new data beside its "
         "old data, or stores them on disk first."},
    {.name = "dual-channel-replication-enabled",
     .kind = boolean<In<&Replication::dual_channel>>(),
     .effect = Effect::none,
     .summary = "No effect: a full synchronisation and the writes during it share one connection."},
    {.name = "repl-backlog-size",
     .kind = integer<In<&Replication::backlog_bytes>>(1, kInt64Max, Notation::memory),
     .extreme = {16 * 1024, 64 * 1024},
     .summary = "Bytes of recent writes kept for replicas that reconnect, so that they need no "
                "full synchronisation."},
    {.name = "repl-backlog-disk-size",
     .kind =
         integer<In<&Replication::backlog_disk_bytes>>(0, std::int64_t{1} << 60, Notation::memory),
     .extreme = {0, 1024 * 1024},
     .summary = "Bytes of older writes that continue the backlog in temporary files in `dir`. They "
                "do not survive a restart."},
    {.name = "repl-compression",
     .kind = kLinkCompression,
     .summary =
         "Makes this server, while it is a replica, ask its primary to compress the "
         "snapshot and the stream, unless the value is `no`. The method is always Zstandard, "
         "and other products do not compress for Banyan."},
    {.name = "repl-backlog-ttl",
     .kind = integer<In<&Replication::backlog_ttl>>(0, kIntMax),
     .extreme = {1, 10},
     .summary = "Seconds after which a primary without replicas frees the backlog; 0 keeps it "
                "indefinitely."},
    {.name = "dropped-writes-max-size",
     .kind = integer<In<&Replication::dropped_writes_bytes_max>>(0, kInt64Max, Notation::memory),
     .summary = "The maximum total size of the files in which this server saves writes that its "
                "new primary does not have. The newest file is kept regardless of its size. With "
                "0, such writes are lost, as in Redis."},
    {.name = "min-replicas-to-write",
     .aliases = {{{"min-slaves-to-write"}}},
     .kind = integer<In<&Replication::min_replicas_to_write>>(0, kIntMax),
     .summary = "Refuses writes when fewer replicas than this are connected and up to date; 0 "
                "disables the check."},
    {.name = "min-replicas-max-lag",
     .aliases = {{{"min-slaves-max-lag"}}},
     .kind = integer<In<&Replication::min_replicas_max_lag>>(0, kIntMax),
     .summary = "A replica does not count for `min-replicas-to-write` if its last acknowledgement "
                "is more than this many seconds old; 0 disables that check."},
    {.name = "replica-max-lag",
     .kind = integer<In<&Replication::replica_max_lag>>(0, kMillisecondsMax),
     .flags = Flag::hidden,
     .summary = "Milliseconds by which a replica may lag behind its primary before it refuses "
                "reads; 0 sets no limit. Other values below 500 are treated as 500."},
    {.name = "primary-max-lag",
     .kind = kPrimaryMaxLag,
     .summary =
         "Milliseconds of acknowledged writes that a failover may lose. A primary delays and "
         "then refuses writes while no replica is that close, and no replica that lags more "
         "is promoted automatically; 0 sets no limit."},
    {.name = "primary-lease",
     .kind = integer<In<&Replication::primary_lease>>(0, 10'000),
     .summary = "Milliseconds for which a primary accepts writes after it last heard from a "
                "majority of its Sentinels; 0 sets no limit."},
    {.name = "repl-ack-mode",
     .kind = choice<In<&Replication::ack_mode>>(kAckModes),
     .flags = Flag::immutable,
     .summary = "Determines when the server replies to a write: as soon as it has run it "
                "(`async`), or when a majority of `repl-voters` has it (`quorum`)."},
    {.name = "repl-voters",
     .kind = kVoters,
     .flags = Flag::several_words,
     .summary =
         "The voters of quorum mode, each as host:port. A majority of them confirms writes and "
         "elects the primary. The voters persist this list and propagate changes to each other. A "
         "cluster does not need it, because the voters of each shard are the nodes of that shard."},
    {.name = "repl-ack-timeout",
     .kind = integer<In<&Replication::ack_timeout>>(10, kMillisecondsMax),
     .summary = "If no majority has confirmed a write within this many milliseconds, the write "
                "returns an UNCERTAIN error and further writes are refused."},
    {.name = "linearizable-reads",
     .kind = boolean<In<&Replication::linearizable_reads>>(),
     .summary = "With `repl-ack-mode quorum`, the server replies to each read only after a "
                "majority has confirmed that it is still the primary."},
    {.name = "active-site",
     .kind = kActiveSite,
     .flags = Flag::immutable,
     .summary = "The name of this site, in a deployment in which several sites accept writes and "
                "merge them asynchronously."},
    {.name = "active-peer",
     .kind = kActivePeer,
     .flags = Flag::several_words,
     .summary = "The name of another site, followed by the host and port of one of its nodes. "
                "Repeat a name to list more nodes of that site. Port 0 means that the site's "
                "writes arrive through other sites. Multiple lines are combined."},
    {.name = "active-home",
     .kind = kActiveHome,
     .flags = Flag::several_words,
     .summary =
         "Pairs of a key pattern and a site name. Keys that match the pattern can be written only "
         "at that site; the other sites return a HOMESITE error. If several patterns match, the "
         "longest applies. Multiple lines are combined. ACTIVE HOME overrides this setting."},
    {.name = "active-user",
     .kind = optional_text<In<&Replication::active_user>>(),
     .flags = Flag::sensitive,
     .summary = "The user name with which a site logs in to the other sites. The user needs only "
                "the `+active` permission."},
    {.name = "active-auth",
     .kind = optional_text<In<&Replication::active_password>>(),
     .flags = Flag::sensitive,
     .summary = "The password with which a site logs in to the other sites. If it is not set, "
                "`masteruser` and `masterauth` are used."},
    {.name = "active-backlog-size",
     .kind = integer<In<&Replication::active_backlog_bytes>>(1, kInt64Max, Notation::memory),
     .summary = "Bytes of memory for the writes that another site has not received yet. Writes "
                "that do not fit are kept on disk."},
    {.name = "active-backlog-disk-size",
     .kind = integer<In<&Replication::active_backlog_disk_bytes>>(0, std::int64_t{128} << 30,
                                                                  Notation::memory),
     .summary = "Bytes of disk space in `dir` for the writes that another site has not received "
                "yet; 0 keeps none on disk. If an outage lasts longer than this space allows, one "
                "site needs a full copy of the other's data."},
    {.name = "active-compression",
     .kind = boolean<In<&Replication::active_compression>>(),
     .summary = "Compresses the data that this node sends to other sites."},
    {.name = "active-max-lag",
     .kind = integer<In<&Replication::active_max_lag>>(0, kMillisecondsMax),
     .summary = "This site refuses further writes when another site has been missing one of its "
                "writes for this many milliseconds; 0 sets no limit."},
    {.name = "active-catch-up-timeout",
     .kind = integer<In<&Replication::active_catch_up_timeout>>(0, kMillisecondsMax),
     .summary = "After a start, a site waits this many milliseconds for a site that it cannot "
                "reach, and then serves the data that it has; with 0 it keeps waiting."},
    {.name = "active-conflict-log-max-len",
     .kind = integer<In<&Replication::active_conflicts_max>>(0, kInt64Max),
     .summary = "How many writes that lost a conflict are kept for ACTIVE CONFLICTS."},
    {.name = "import-mode",
     .kind = boolean<In<&Replication::import_mode>>(),
     .summary = "Suspends eviction and background expiry while a tool copies data to this primary. "
                "The tool sends CLIENT IMPORT-SOURCE ON on its connection, which then also sees "
                "expired keys. The reads of other clients neither see nor delete them."},
    {.name = "propagation-error-behavior",
     .kind = choice<In<&Replication::propagation_errors>>(kPropagationErrors),
     .summary = "Determines what happens when a write from the primary or from the append-only "
                "file fails on this server. With `ignore`, a replica no longer counts as a copy of "
                "the data until it has loaded a new snapshot, and the server refuses to load such "
                "an append-only file. `panic` and `panic-on-replicas` terminate the process. "
                "`skip` logs the write and continues without it, as Redis does."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> replication_settings() { return kTable; }

}  // namespace banyan::config

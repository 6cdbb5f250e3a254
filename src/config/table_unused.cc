// The settings of Redis 8 and Valkey 9 that have no effect.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using InUnused = Path<&Settings::unused, Field>;

consteval Setting unused(std::string_view name, Kind kind, std::string_view summary) {
  return {.name = name, .kind = kind, .effect = Effect::none, .summary = summary};
}

// The other products leave such a setting out of CONFIG GET *.
consteval Setting hidden(std::string_view name, Kind kind, std::string_view summary,
                         std::string_view alias = {}) {
  Setting setting = unused(name, kind, summary);
  setting.flags = Flag::hidden;
  setting.aliases[0].name = alias;
  return setting;
}

consteval Setting refused(std::string_view name, Kind kind, std::string_view summary,
                          Flag flags = Flag::none) {
  return {
      .name = name, .kind = kind, .flags = flags, .effect = Effect::refused, .summary = summary};
}

// The subnets may be one word or several.
constexpr Setting kQuotedSubnets = {.name = "priority-subnets",
                                    .kind = optional_text<InUnused<&Unused::priority_subnets>>()};
constexpr Special kSubnets = {
    .assign = [](Settings& s, Words words, LoadState*) -> Result<> {
      s.unused.priority_subnets = fmt::format("{}", fmt::join(words, " "));
      return {};
    },
    .text = [](const Settings& s) { return s.unused.priority_subnets; },
    .lines = [](const Settings& s, std::string_view) { return to_lines(kQuotedSubnets, s); },
    .values = "subnets"};

constexpr std::string_view kNoArrayTuning =
    "No effect: the layout of an array follows from its indices alone.";
constexpr std::string_view kNoTemplates = "No effect: each hash stores its own field names.";
constexpr std::string_view kNoBackup =
    "No effect: Banyan has no command BACKUP. Use banyan-backup.";
constexpr std::string_view kNoFork = "No effect: snapshots never need a fork.";
constexpr std::string_view kNoSampler = "No effect: HOTKEYS START chooses what is sampled.";
constexpr std::string_view kNoPriority = "No effect: all connections have the same priority.";
constexpr std::string_view kOneCertificate = "Not supported: a server has one certificate.";
constexpr std::string_view kNoCopies = "No effect: large values are never copied into replies.";

constexpr Setting kUnusedTable[] = {
    unused(
        "aof-load-corrupt-tail-max-size",
        integer<InUnused<&Unused::aof_load_corrupt_tail_max_size>>(0, kInt64Max, Notation::memory),
        "No effect: the server refuses to load a corrupt file. Use banyan-check to repair it."),
    unused("array-slice-size", integer<InUnused<&Unused::array_slice_size>>(0, kInt64Max),
           kNoArrayTuning),
    unused("array-sparse-kmax", integer<InUnused<&Unused::array_sparse_kmax>>(0, kInt64Max),
           kNoArrayTuning),
    unused("array-sparse-kmin", integer<InUnused<&Unused::array_sparse_kmin>>(0, kInt64Max),
           kNoArrayTuning),
    unused("vset-force-single-threaded-execution",
           boolean<InUnused<&Unused::vset_force_single_threaded_execution>>(),
           "No effect: the worker that receives a command on a vector set runs it."),
    unused("lookahead", integer<InUnused<&Unused::lookahead>>(0, kInt64Max),
           "No effect: every batch of commands is prefetched."),
    unused("key-memory-histograms", boolean<InUnused<&Unused::key_memory_histograms>>(),
           "No effect: INFO keysizes does not report memory usage."),
    unused(
        "replica-full-sync-buffer-limit",
        integer<InUnused<&Unused::replica_full_sync_buffer_limit>>(0, kInt64Max, Notation::memory),
        "No effect: a full synchronisation uses one connection."),
    unused("repl-rdb-channel", boolean<InUnused<&Unused::repl_rdb_channel>>(),
           "No effect: a full synchronisation uses one connection."),
    unused("slowlog-entry-max-argc",
           integer<InUnused<&Unused::slowlog_entry_max_argc>>(0, kInt64Max),
           "No effect: an entry keeps at most 32 arguments."),
    unused("slowlog-entry-max-string-len",
           integer<InUnused<&Unused::slowlog_entry_max_string_len>>(0, kInt64Max, Notation::memory),
           "No effect: an entry keeps at most 128 bytes of each argument."),
    unused("cluster-compatibility-sample-ratio",
           integer<InUnused<&Unused::cluster_compatibility_sample_ratio>>(0, kInt64Max),
           "No effect: commands are not sampled for their slots."),
    unused("cluster-slot-migration-handoff-max-lag-bytes",
           integer<InUnused<&Unused::cluster_slot_migration_handoff_max_lag_bytes>>(
               0, kInt64Max, Notation::memory),
           "No effect: see `slot-migration-max-failover-repl-bytes`."),
    unused("cluster-slot-migration-write-pause-timeout",
           integer<InUnused<&Unused::cluster_slot_migration_write_pause_timeout>>(0, kInt64Max),
           "No effect: a slot migration has a built-in limit for its write pause."),
    unused("cluster-config-save-behavior", text<InUnused<&Unused::cluster_config_save_behavior>>(),
           "No effect: a node keeps running when it cannot write nodes.conf. Until it can, it does "
           "not announce decisions that must be persisted first, such as votes."),
    unused("log-format", text<InUnused<&Unused::log_format>>(),
           "No effect: the log has the format of Redis."),
    unused("log-timestamp-format", text<InUnused<&Unused::log_timestamp_format>>(),
           "No effect: the log has the format of Redis."),
    unused("rdb-version-check", text<InUnused<&Unused::rdb_version_check>>(),
           "No effect: a file of a newer version is always loaded if all its records are known."),
    unused("hash-seed", optional_text<InUnused<&Unused::hash_seed>>(),
           "No effect: each server generates its own random seed."),
    unused("mptcp", boolean<InUnused<&Unused::mptcp>>(), "No effect: connections use plain TCP."),
    unused("repl-mptcp", boolean<InUnused<&Unused::repl_mptcp>>(),
           "No effect: connections use plain TCP."),
    unused("rdma-bind", optional_text<InUnused<&Unused::rdma_bind>>(),
           "No effect: RDMA is not supported."),
    unused("rdma-port", integer<InUnused<&Unused::rdma_port>>(0, kInt64Max),
           "No effect: RDMA is not supported."),
    unused("rdma-rx-size", integer<InUnused<&Unused::rdma_rx_size>>(0, kInt64Max, Notation::memory),
           "No effect: RDMA is not supported."),
    unused("rdma-completion-vector",
           integer<InUnused<&Unused::rdma_completion_vector>>(-1, kInt64Max),
           "No effect: RDMA is not supported."),
    hidden("cluster-slot-migration-max-archived-tasks",
           integer<InUnused<&Unused::cluster_slot_migration_max_archived_tasks>>(0, kInt64Max),
           "No effect: see `cluster-slot-migration-log-max-len`."),
    hidden(
        "cluster-slot-migration-sync-buffer-drain-timeout",
        integer<InUnused<&Unused::cluster_slot_migration_sync_buffer_drain_timeout>>(0, kInt64Max),
        "No effect: a slot migration has built-in time limits."),
    hidden("cluster-message-gossip-perc",
           integer<InUnused<&Unused::cluster_message_gossip_perc>>(0, 100),
           "No effect: the share of the nodes that a message describes is built in."),
    hidden("lazyexpire-nested-arbitrary-keys",
           boolean<InUnused<&Unused::lazyexpire_nested_arbitrary_keys>>(),
           "No effect: scripts and transactions treat expired keys as other commands do."),
    hidden("lua-enable-insecure-api", boolean<InUnused<&Unused::lua_enable_insecure_api>>(),
           "No effect: scripts never have `getfenv`, `setfenv` or `newproxy`.",
           "lua-enable-deprecated-api"),
    hidden("io-threads-always-active", boolean<InUnused<&Unused::io_threads_always_active>>(),
           "No effect: all worker threads are always active."),
    hidden("min-io-threads-avoid-copy-reply",
           integer<InUnused<&Unused::min_io_threads_avoid_copy_reply>>(0, kInt64Max), kNoCopies),
    hidden("min-string-size-avoid-copy-reply",
           integer<InUnused<&Unused::min_string_size_avoid_copy_reply>>(0, kInt64Max,
                                                                        Notation::memory),
           kNoCopies),
    hidden("min-string-size-avoid-copy-reply-threaded",
           integer<InUnused<&Unused::min_string_size_avoid_copy_reply_threaded>>(0, kInt64Max,
                                                                                 Notation::memory),
           kNoCopies),
    // Redis 8.10 and Valkey 9.2.
    unused("hash-min-template-entries",
           integer<InUnused<&Unused::hash_min_template_entries>>(0, kInt64Max), kNoTemplates),
    unused("hash-max-template-entries",
           integer<InUnused<&Unused::hash_max_template_entries>>(0, kInt64Max), kNoTemplates),
    unused("hash-rdb-load-min-template-entries",
           integer<InUnused<&Unused::hash_rdb_load_min_template_entries>>(0, kInt64Max),
           kNoTemplates),
    unused("hash-rdb-load-max-template-entries",
           integer<InUnused<&Unused::hash_rdb_load_max_template_entries>>(0, kInt64Max),
           kNoTemplates),
    unused("hash-rdb-load-template-disassembly-threshold",
           integer<InUnused<&Unused::hash_rdb_load_template_disassembly_threshold>>(0, kInt64Max),
           kNoTemplates),
    unused("backupdirname", text<InUnused<&Unused::backupdirname>>(), kNoBackup),
    unused("backup-sealed-ttl", integer<InUnused<&Unused::backup_sealed_ttl>>(0, kInt64Max),
           kNoBackup),
    unused("repl-compression-max-latency",
           integer<InUnused<&Unused::repl_compression_max_latency>>(0, kInt64Max),
           "No effect: compression never delays the stream."),
    unused("forkless-infrastructure-enabled",
           boolean<InUnused<&Unused::forkless_infrastructure_enabled>>(), kNoFork),
    unused("forkless-policy", text<InUnused<&Unused::forkless_policy>>(), kNoFork),
    unused("hotkeys-top-k", integer<InUnused<&Unused::hotkeys_top_k>>(0, kInt64Max), kNoSampler),
    unused("hotkeys-sampling-percentage",
           integer<InUnused<&Unused::hotkeys_sampling_percentage>>(0, kInt64Max), kNoSampler),
    unused("hotkeys-window-seconds",
           integer<InUnused<&Unused::hotkeys_window_seconds>>(0, kInt64Max), kNoSampler),
    unused("priority-preemptive-poll-interval-us",
           integer<InUnused<&Unused::priority_preemptive_poll_interval_us>>(0, kInt64Max),
           kNoPriority),
    {.name = "priority-subnets",
     .kind = kSubnets,
     .flags = Flag::several_words,
     .effect = Effect::none,
     .summary = kNoPriority},
    unused("maxclients-reserved", integer<InUnused<&Unused::maxclients_reserved>>(0, kInt64Max),
           kNoPriority),
    unused("repl-throttling-enabled", boolean<InUnused<&Unused::repl_throttling_enabled>>(),
           "No effect: see `repl-backlog-disk-size` and `primary-max-lag`."),
    unused(
        "maxmemory-scripts",
        integer<InUnused<&Unused::maxmemory_scripts>>(-100, kInt64Max, Notation::memory_or_percent),
        "No effect: the cache of scripts is not limited by its size in bytes."),
    unused("cluster-replica-priority",
           integer<InUnused<&Unused::cluster_replica_priority>>(0, kInt64Max),
           "No effect: see `replica-priority`."),
    refused("preload-file", optional_text<InUnused<&Unused::preload_file>>(),
            "Not supported: a server loads only its own files. Put the file into `dir` under the "
            "name in `dbfilename`."),
    refused("tls-alt-cert-file", optional_text<InUnused<&Unused::tls_alt_cert_file>>(),
            kOneCertificate),
    refused("tls-alt-key-file", optional_text<InUnused<&Unused::tls_alt_key_file>>(),
            kOneCertificate),
    refused("tls-alt-key-file-pass", optional_text<InUnused<&Unused::tls_alt_key_file_pass>>(),
            kOneCertificate, Flag::sensitive),
};
static_assert(valid(kUnusedTable));

}  // namespace

std::span<const Setting> unused_settings() { return kUnusedTable; }

}  // namespace banyan::config

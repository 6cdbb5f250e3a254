// The settings of Redis 8 and Valkey 9 that have no effect. They are accepted, so that the files of
// these products start a server, unless ignoring them would do harm.
//
// Threads   None; values. The initialisers are the defaults.
#pragma once

#include <cstdint>
#include <string>

namespace banyan::config {

struct Unused {
  std::int64_t aof_load_corrupt_tail_max_size = 0;
  std::int64_t array_slice_size = 4096;
  std::int64_t array_sparse_kmax = 10;
  std::int64_t array_sparse_kmin = 5;
  bool vset_force_single_threaded_execution = false;
  std::int64_t lookahead = 16;
  bool key_memory_histograms = false;
  std::int64_t replica_full_sync_buffer_limit = 0;
  bool repl_rdb_channel = true;
  std::int64_t slowlog_entry_max_argc = 32;
  std::int64_t slowlog_entry_max_string_len = 128;
  std::int64_t cluster_compatibility_sample_ratio = 0;
  std::int64_t cluster_slot_migration_handoff_max_lag_bytes = 1048576;
  std::int64_t cluster_slot_migration_write_pause_timeout = 10000;
  std::string cluster_config_save_behavior = "sync";
  std::string log_format = "legacy";
  std::string log_timestamp_format = "legacy";
  std::string rdb_version_check = "strict";
  std::string hash_seed;
  bool mptcp = false;
  bool repl_mptcp = false;
  std::string rdma_bind;
  std::int64_t rdma_port = 0;
  std::int64_t rdma_rx_size = 1048576;
  std::int64_t rdma_completion_vector = -1;
  std::int64_t cluster_slot_migration_max_archived_tasks = 32;
  std::int64_t cluster_slot_migration_sync_buffer_drain_timeout = 60000;
  std::int64_t cluster_message_gossip_perc = 10;
  bool lazyexpire_nested_arbitrary_keys = true;
  bool lua_enable_insecure_api = false;
  bool io_threads_always_active = false;
  std::int64_t min_io_threads_avoid_copy_reply = 7;
  std::int64_t min_string_size_avoid_copy_reply = 16384;
  std::int64_t min_string_size_avoid_copy_reply_threaded = 65536;
  // Redis 8.10 and Valkey 9.2.
  std::int64_t hash_min_template_entries = 0;
  std::int64_t hash_max_template_entries = 0;
  std::int64_t hash_rdb_load_min_template_entries = 0;
  std::int64_t hash_rdb_load_max_template_entries = 0;
  std::int64_t hash_rdb_load_template_disassembly_threshold = 0;
  std::string backupdirname = "backupdir";
  std::int64_t backup_sealed_ttl = 0;
  std::int64_t repl_compression_max_latency = 100;
  bool forkless_infrastructure_enabled = false;
  std::string forkless_policy = "require-fork";
  std::int64_t hotkeys_top_k = 0;
  std::int64_t hotkeys_sampling_percentage = 1;
  std::int64_t hotkeys_window_seconds = 1;
  std::int64_t priority_preemptive_poll_interval_us = 2000;
  std::string priority_subnets;
  std::int64_t maxclients_reserved = 0;
  bool repl_throttling_enabled = false;
  std::int64_t maxmemory_scripts = 0;
  std::int64_t cluster_replica_priority = 0;
  std::string preload_file;
  std::string tls_alt_cert_file;
  std::string tls_alt_key_file;
  std::string tls_alt_key_file_pass;
  friend bool operator==(const Unused&, const Unused&) = default;
};

}  // namespace banyan::config

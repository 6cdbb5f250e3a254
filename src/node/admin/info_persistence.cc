// INFO persistence.
#include <fmt/core.h>

#include "node/admin/info_sections.h"
#include "node/clients/all_workers.h"
#include "node/clients/worker.h"
#include "node/replication/replication.h"
#include "node/storage/aof.h"
#include "node/storage/persistence.h"
#include "node/storage/snapshots.h"

namespace banyan::node {

namespace {

std::string save_lines(Node& node) {
  const Snapshots& snapshots = node.snapshots();
  const SaveStats& stats = snapshots.stats();
  const Persistence::LoadStats load = node.persistence().load_stats();
  return fmt::format(
      "rdb_changes_since_last_save:{}\r\n"
      "rdb_bgsave_in_progress:{}\r\n"
      "rdb_last_save_time:{}\r\n"
      "rdb_last_bgsave_status:{}\r\n"
      "rdb_last_bgsave_time_sec:{}\r\n"
      "rdb_current_bgsave_time_sec:{}\r\n"
      "rdb_saves:{}\r\n"
      "rdb_saves_consecutive_failures:{}\r\n"
      "rdb_last_cow_size:0\r\n"
      "rdb_last_load_keys_expired:{}\r\n"
      "rdb_last_load_keys_loaded:{}\r\n",
      count_changes(node) - stats.dirty_at_save,
      snapshots.is_running() && !snapshots.is_rewriting() ? 1 : 0, stats.last_save_ms / 1000,
      stats.last_ok() ? "ok" : "err", stats.last_seconds,
      snapshots.is_running() && !snapshots.is_rewriting() ? seconds(snapshots.running_for()) : -1,
      stats.saves, stats.failures_in_a_row, load.keys_expired, load.keys_loaded);
}

std::string aof_lines(Node& node) {
  const Aof::Figures aof = node.aof().figures();
  std::string lines = fmt::format(
      "aof_enabled:{}\r\n"
      "aof_rewrite_in_progress:{}\r\n"
      "aof_rewrite_scheduled:{}\r\n"
      "aof_last_rewrite_time_sec:{}\r\n"
      "aof_current_rewrite_time_sec:{}\r\n"
      "aof_last_bgrewrite_status:{}\r\n"
      "aof_rewrites:{}\r\n"
      "aof_rewrites_consecutive_failures:{}\r\n"
      "aof_last_write_status:{}\r\n"
      "aof_last_cow_size:0\r\n"
      "module_fork_in_progress:0\r\n"
      "module_fork_last_cow_size:0\r\n",
      node.aof().is_enabled() ? 1 : 0, aof.is_rewriting ? 1 : 0, aof.is_scheduled ? 1 : 0,
      aof.last_seconds, aof.is_rewriting ? seconds(aof.rewriting_for) : -1,
      aof.last_rewrite_ok ? "ok" : "err", aof.rewrites, aof.failures_in_a_row,
      aof.last_write_ok ? "ok" : "err");
  if (!node.aof().is_enabled()) return lines;
  return lines + fmt::format(
                     "aof_current_size:{}\r\n"
                     "aof_base_size:{}\r\n"
                     "aof_pending_rewrite:{}\r\n"
                     "aof_buffer_length:{}\r\n"
                     "aof_pending_bio_fsync:{}\r\n"
                     "aof_delayed_fsync:{}\r\n",
                     aof.bytes, aof.base_bytes, aof.is_scheduled ? 1 : 0, aof.waiting_bytes,
                     aof.is_syncing ? 1 : 0, aof.delayed_syncs);
}

std::string loading_lines(Node& node) {
  Persistence::LoadStats load = node.persistence().load_stats();
  if (const IncomingSnapshot* const snapshot = node.replication().upstream().incoming())
    load = {.started = snapshot->loading_since(),
            .bytes_total = snapshot->bytes(),
            .bytes_read = snapshot->bytes_loaded()};
  const Duration elapsed = node.main_worker().loop().now() - load.started;
  const auto share = load.bytes_total > 0 ? static_cast<double>(load.bytes_read) /
                                                static_cast<double>(load.bytes_total)
                                          : 0.0;
  const double left =
      share > 0 ? std::chrono::duration<double>(elapsed).count() * (1 - share) / share : 1;
  return fmt::format(
      "loading_start_time:{}\r\n"
      "loading_total_bytes:{}\r\n"
      "loading_rdb_used_mem:0\r\n"
      "loading_loaded_bytes:{}\r\n"
      "loading_loaded_perc:{:.2f}\r\n"
      "loading_eta_seconds:{}\r\n",
      node.env().unix_ms() / 1000 - seconds(elapsed), load.bytes_total, load.bytes_read,
      share * 100, static_cast<std::int64_t>(left));
}

}  // namespace

std::string persistence_info(Node& node) {
  const RdbWalk* walk = node.snapshots().walk();
  const Upstream& upstream = node.replication().upstream();
  const bool loading = node.persistence().is_loading() || upstream.link().is_replacing();
  std::string out = fmt::format(
      "loading:{}\r\n"
      "async_loading:{}\r\n"
      "current_cow_peak:0\r\n"
      "current_cow_size:0\r\n"
      "current_cow_size_age:0\r\n"
      "current_fork_perc:0.00\r\n"
      "current_save_keys_processed:{}\r\n"
      "current_save_keys_total:{}\r\n",
      loading ? 1 : 0, upstream.incoming() != nullptr && !loading ? 1 : 0,
      walk != nullptr ? walk->keys_done() : 0, walk != nullptr ? walk->keys_total() : 0);
  out += save_lines(node);
  out += aof_lines(node);
  if (loading) out += loading_lines(node);
  return out;
}

}  // namespace banyan::node

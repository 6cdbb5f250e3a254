#include "node/admin/memory_figures.h"

#include <array>

#include "data/store/visible_keys.h"
#include "node/admin/info_sections.h"
#include "node/clients/metrics.h"
#include "node/clients/worker.h"
#include "node/cluster/cluster_driver.h"
#include "node/log/log_history.h"
#include "node/replication/replication.h"
#include "node/storage/aof.h"
#include "node/storage/defragmentation.h"
#include "node/storage/eviction.h"
#include "node/storage/transit.h"

namespace banyan::node {

std::uint64_t MemoryFigures::tables() const {
  std::uint64_t sum = 0;
  for (const Database& database : databases) sum += database.table_bytes;
  return sum;
}

std::uint64_t MemoryFigures::overhead() const {
  return startup + backlog + clients_replicas + (clients_normal - clients_shared) + cluster_links +
         scripts + functions + transfers + tracking + site + tables();
}

double MemoryFigures::dataset_percent() const {
  return std::min(100.0,
                  100.0 * static_cast<double>(dataset()) / static_cast<double>(above_startup()));
}

double MemoryFigures::peak_percent() const {
  return peak == 0 ? 0 : 100.0 * static_cast<double>(used) / static_cast<double>(peak);
}

MemoryFigures::Waste MemoryFigures::waste(std::uint64_t larger, std::uint64_t smaller) {
  if (smaller == 0) return {};
  return {static_cast<double>(larger) / static_cast<double>(smaller),
          static_cast<std::int64_t>(larger) - static_cast<std::int64_t>(smaller)};
}

MemoryFigures memory_figures(Node& node) {
  MemoryFigures figures;
  const ProcessStats process = node.env().process_stats();
  const HistoryObserver* const site = node.log_history().observer();
  const std::uint64_t site_pages = site != nullptr ? site->page_bytes() : 0;
  figures.used = process.allocated_bytes + site_pages;
  node.metrics().note_used_bytes(figures.used);
  figures.peak = node.metrics().peak_bytes();
  figures.peak_time = node.metrics().peak_time();
  figures.startup = node.metrics().startup_bytes();
  figures.resident = process.resident_bytes;
  figures.allocated = process.allocator_allocated_bytes;
  figures.active = process.allocator_active_bytes;
  figures.allocator_resident = process.allocator_resident_bytes;
  figures.total_of_machine = process.total_memory_bytes;
  figures.limit = static_cast<std::uint64_t>(node.eviction().budget().limit);

  const log::Figures log = node.log().figures();
  const auto backlog_size = static_cast<std::uint64_t>(log.backlog_size_bytes);
  figures.replication_buffers = log.all_bytes();
  figures.not_counted = node.eviction().bytes_not_counted() + site_pages;
  figures.transfers = node.keyspace().snapshots().memory()->bytes();
  figures.tracking = node.shared().tracking.memory_bytes();
  figures.receipts = node.shared().receipts.memory_bytes();
  if (site != nullptr) figures.site = site->memory_bytes() + site_pages;
  figures.aof_buffer = static_cast<std::uint64_t>(node.aof().figures().waiting_bytes);
  if (ClusterDriver* const driver = node.cluster_driver())
    figures.cluster_links = driver->links().figures().bytes.load();
  figures.scripts = node.shared().script_cache.size().bytes;
  for (const auto& [name, library] : node.shared().functions.all())
    figures.functions += library->text.size();
  // What replicas that lag hold beyond the backlog is counted for them.
  figures.replicas = node.replication().replicas().all().size();
  figures.backlog = figures.replicas == 0 ? figures.replication_buffers
                                          : std::min(figures.replication_buffers, backlog_size);
  figures.compressors = node.eviction().compressors()->bytes();
  figures.clients_replicas = figures.replication_buffers - figures.backlog + figures.compressors;
  for (const auto& worker : node.workers()) {
    const ClientCensus::Totals clients = worker->census().count();
    figures.clients += worker->connections().size();
    figures.clients_normal += clients.sum.memory_bytes;
    figures.clients_shared += clients.shared_bytes;
  }
  for (unsigned number = 0; number < node.keyspace().database_count(); ++number) {
    const store::TableSet& database = node.keyspace().database(number);
    if (database.size() == 0) continue;
    const std::uint64_t keys = store::VisibleKeys(node.keyspace(), number).size();
    figures.keys += keys;
    figures.databases.push_back({number, keys, database.overhead_bytes()});
  }
  return figures;
}

std::string human_bytes(std::uint64_t bytes) {
  constexpr std::array<char, 5> kUnits = {'K', 'M', 'G', 'T', 'P'};
  if (bytes < 1024) return fmt::format("{}B", bytes);
  auto value = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (value /= 1024; value >= 1024 && unit + 1 < kUnits.size(); ++unit) value /= 1024;
  return fmt::format("{:.2f}{}", value, kUnits[unit]);
}

namespace {

std::string used_lines(const MemoryFigures& m) {
  return fmt::format(
      "used_memory:{}\r\nused_memory_human:{}\r\nused_memory_rss:{}\r\n"
      "used_memory_rss_human:{}\r\nused_memory_peak:{}\r\nused_memory_peak_human:{}\r\n"
      "used_memory_peak_time:{}\r\n"
      "used_memory_peak_perc:{:.2f}%\r\nused_memory_overhead:{}\r\nused_memory_startup:{}\r\n"
      "used_memory_dataset:{}\r\nused_memory_dataset_perc:{:.2f}%\r\nallocator_allocated:{}\r\n"
      "allocator_active:{}\r\nallocator_resident:{}\r\ntotal_system_memory:{}\r\n"
      "total_system_memory_human:{}\r\n",
      m.used, human_bytes(m.used), m.resident, human_bytes(m.resident), m.peak, human_bytes(m.peak),
      m.peak_time / 1000, m.peak_percent(), m.overhead(), m.startup, m.dataset(),
      m.dataset_percent(), m.allocated, m.active, m.allocator_resident, m.total_of_machine,
      human_bytes(m.total_of_machine));
}

std::string script_lines(Node& node, const MemoryFigures& m) {
  const scripts::FunctionLibraries& functions = node.shared().functions;
  const std::uint64_t of_functions = node.shared().compiled_functions.interpreter().memory_bytes();
  const std::uint64_t interpreters = std::max(node.eviction().interpreter_bytes(), of_functions);
  const std::uint64_t of_scripts = interpreters - of_functions;
  return fmt::format(
      "used_memory_lua:{0}\r\nused_memory_vm_eval:{0}\r\nused_memory_lua_human:{1}\r\n"
      "used_memory_scripts_eval:{2}\r\nnumber_of_cached_scripts:{3}\r\nnumber_of_functions:{4}\r\n"
      "number_of_libraries:{5}\r\nused_memory_vm_functions:{9}\r\nused_memory_vm_total:{10}\r\n"
      "used_memory_vm_total_human:{11}\r\nused_memory_functions:{6}\r\nused_memory_scripts:{7}\r\n"
      "used_memory_scripts_human:{8}\r\n",
      of_scripts, human_bytes(of_scripts), m.scripts, node.shared().script_cache.size().scripts,
      functions.function_count(), functions.all().size(), m.functions, m.scripts + m.functions,
      human_bytes(m.scripts + m.functions), of_functions, interpreters, human_bytes(interpreters));
}

std::string limit_lines(const config::Settings& all, std::uint64_t limit) {
  return fmt::format("maxmemory:{}\r\nmaxmemory_human:{}\r\nmaxmemory_policy:{}\r\n", limit,
                     human_bytes(limit),
                     config::to_text(*config::find_setting("maxmemory-policy"), all));
}

std::string budget_lines(Node& node) {
  const std::int64_t budget = node.eviction().budget().total;
  Transit& transit = node.transit();
  return fmt::format(
      "memory_budget:{}\r\ndir_disk_size:{}\r\ndir_disk_room:{}\r\n"
      "transit_memory:{}\r\ntransit_memory_room:{}\r\n"
      "transit_disk_bytes:{}\r\ntransit_disk_written_bytes:{}\r\ntransit_write_pauses:{}\r\n"
      "transit_failures:{}\r\n",
      budget == MemoryBudget::kUnknown ? 0 : budget, transit.disk().size(),
      node.eviction().machine().disk, transit.held_bytes(), transit.room(),
      transit.spool().disk_bytes(), transit.spool().written_bytes(), transit.holds(),
      transit.spool().losses());
}

std::string ratio_lines(const MemoryFigures& m) {
  const auto [fragmentation, fragmentation_bytes] = m.fragmentation();
  const auto [rss, rss_bytes] = m.allocator_rss();
  const auto [overhead, overhead_bytes] = m.rss_overhead();
  const auto [total, total_bytes] = m.total_waste();
  return fmt::format(
      "allocator_frag_ratio:{:.2f}\r\nallocator_frag_bytes:{}\r\nallocator_rss_ratio:{:.2f}\r\n"
      "allocator_rss_bytes:{}\r\nrss_overhead_ratio:{:.2f}\r\nrss_overhead_bytes:{}\r\n"
      "mem_fragmentation_ratio:{:.2f}\r\nmem_fragmentation_bytes:{}\r\n",
      fragmentation, fragmentation_bytes, rss, rss_bytes, overhead, overhead_bytes, total,
      total_bytes);
}

}  // namespace

std::string memory_info(Node& node) {
  const MemoryFigures m = memory_figures(node);
  return used_lines(m) + script_lines(node, m) + limit_lines(node.settings(), m.limit) +
         budget_lines(node) + memory_holder_lines(node, m) + ratio_lines(m) +
         fmt::format(
             "mem_not_counted_for_evict:{}\r\nmem_replication_backlog:{}\r\n"
             "mem_total_replication_buffers:{}\r\nmem_clients_slaves:{}\r\n"
             "mem_clients_normal:{}\r\nmem_cluster_links:{}\r\nmem_aof_buffer:{}\r\n"
             "mem_transfer_buffers:{}\r\nmem_tracking_table:{}\r\nmem_active_site:{}\r\n"
             "mem_receipts:{}\r\nmem_lazyfree_pending:{}\r\n"
             "mem_allocator:jemalloc-5.3.0\r\nactive_defrag_running:{}\r\n"
             "lazyfree_pending_objects:{}\r\nlazyfreed_objects:{}\r\n",
             m.not_counted, m.backlog, m.replication_buffers, m.clients_replicas, m.clients_normal,
             m.cluster_links, m.aof_buffer, m.transfers, m.tracking, m.site, m.receipts,
             node.eviction().bytes_being_freed(), node.defragmentation().effort(),
             node.metrics().keys_to_free.load(), node.metrics().keys_freed.load());
}

}  // namespace banyan::node

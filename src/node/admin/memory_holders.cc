// What takes the memory of a server that refuses writes for lack of it. The holders are those that
// count for the limit that was reached, so their sum is what counts for `maxmemory`, or about the
// resident memory for `memory-budget`. docs/info.md explains their names.
#include <algorithm>
#include <vector>

#include "node/active/active_site.h"
#include "node/admin/memory_figures.h"
#include "node/clients/metrics.h"
#include "node/search/search_driver.h"
#include "node/storage/eviction.h"

namespace banyan::node {
namespace {

struct MemoryHolder {
  Bytes name;
  std::uint64_t bytes = 0;
};
using MemoryHolders = std::vector<MemoryHolder>;

std::uint64_t rest_of(std::uint64_t whole, std::uint64_t part) {
  return whole - std::min(whole, part);
}

// The data are what is left of the allocated memory after all that is known to be something else.
MemoryHolders holders_of(Node& node, const MemoryFigures& m, bool is_for_budget) {
  const log::Figures log = node.log().figures();
  const std::uint64_t interpreters = node.eviction().interpreter_bytes();
  const auto being_freed =
      static_cast<std::uint64_t>(std::max<std::int64_t>(node.metrics().bytes_to_free, 0));
  const std::uint64_t queries = node.search().query_bytes();
  const std::uint64_t uncounted_log = rest_of(
      m.not_counted, m.transfers + interpreters + m.receipts + m.site + m.compressors + queries);
  MemoryHolders holders = {
      {"indexes", static_cast<std::uint64_t>(node.search().survey().sums.memory_bytes())},
      {"clients", rest_of(m.clients_normal, m.clients_shared) + m.tracking},
      {"cluster_links", m.cluster_links},
      {"scripts", m.scripts + m.functions + (is_for_budget ? interpreters : 0)},
      {"backlog",
       rest_of(log.all_bytes(), is_for_budget ? log.bytes_beyond_backlog() : uncounted_log)}};
  if (is_for_budget) {
    ActiveSite& site = node.active_site();
    const std::uint64_t traces = site.is_on() ? site.data().site().traces().memory_bytes() : 0;
    holders.insert(holders.end(), {{"replica_buffers", log.bytes_beyond_backlog() + m.compressors},
                                   {"transfers", m.transfers},
                                   {"site_journal", rest_of(m.site, traces)},
                                   {"site_tombstones", traces},
                                   {"receipts", m.receipts},
                                   {"queries", queries},
                                   {"lazyfree", being_freed}});
  }
  std::uint64_t data =
      rest_of(m.used, m.startup + (is_for_budget ? 0 : m.not_counted + being_freed));
  for (const MemoryHolder& each : holders) data = rest_of(data, each.bytes);
  holders.push_back({"data", data});
  if (!is_for_budget) {
    holders.push_back({"program", m.startup});
    return holders;
  }
  const std::uint64_t fragmentation = rest_of(m.active, m.allocated);
  const std::uint64_t allocator = rest_of(m.allocator_resident, m.active);
  holders.insert(
      holders.end(),
      {{"fragmentation", fragmentation},
       {"allocator", allocator},
       {"program", rest_of(m.resident + m.startup, m.used + fragmentation + allocator)}});
  return holders;
}

}  // namespace

std::string memory_holder_lines(Node& node, const MemoryFigures& figures) {
  const Eviction::Reached reached =
      node.eviction().reached_limit(node.main_worker().loop().precise_now());
  if (reached == Eviction::Reached::none) return {};
  const bool is_for_budget = reached == Eviction::Reached::budget;
  MemoryHolders holders = holders_of(node, figures, is_for_budget);
  std::ranges::stable_sort(holders, std::greater(), &MemoryHolder::bytes);
  std::string list;
  for (const auto& [name, bytes] : holders)
    if (bytes != 0) list += fmt::format("{}{}={}", list.empty() ? "" : ",", name, bytes);
  return fmt::format("memory_full_limit:{}\r\nmemory_full_holders:{}\r\n",
                     is_for_budget ? "memory-budget" : "maxmemory", list);
}

}  // namespace banyan::node

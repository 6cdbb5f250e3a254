// What takes the memory of a server that refuses writes, and what frees it.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/amounts.h"
#include "base/number.h"
#include "base/take_until.h"
#include "operations/remedies.h"

namespace banyan::operations {
namespace {

struct HolderKind {
  Bytes name, words;
  Bytes advice = {}, question = {};  // empty if an operator cannot make it smaller
};

constexpr Bytes kSiteAdvice =
    "Restore the link to the site that lags, or give that site up with ACTIVE FORGET if it is "
    "lost.";
constexpr HolderKind kHolderKinds[] = {
    {"data", "keys and values"},
    {"program", "the program"},
    {"allocator", "the allocator"},
    {"receipts", "receipts"},
    {"lazyfree", "values that are being freed"},
    {"indexes", "search indexes", "Drop a search index that is not needed.", "FT._LIST"},
    {"clients", "clients",
     "Disconnect the clients with the largest tot-mem, and set maxmemory-clients.", "CLIENT LIST"},
    {"cluster_links", "the cluster bus",
     "Mend the node that does not read its link, and set cluster-link-sendbuf-limit.",
     "CLUSTER LINKS"},
    {"scripts", "scripts",
     "Remove the scripts and functions that are not needed, with SCRIPT FLUSH or FUNCTION DELETE.",
     "INFO memory"},
    {"backlog", "the backlog", "Lower repl-backlog-size.", "CONFIG GET repl-backlog-size"},
    {"replica_buffers", "writes that replicas or the append-only file lack",
     "Relieve or disconnect the replica that lags, and check that the disk has room and keeps up.",
     "INFO replication"},
    {"transfers", "snapshots and slot moves",
     "Wait until the snapshot or the slot move has ended, and check that the disk has room.",
     "INFO persistence"},
    {"site_journal", "the journal for other sites", kSiteAdvice, "ACTIVE STATUS"},
    {"site_tombstones", "tombstones for other sites", kSiteAdvice, "ACTIVE STATUS"},
    {"fragmentation", "fragmentation",
     "The server compacts its data, except during a snapshot. If the fragmentation stays, fail "
     "over and restart the server.",
     "INFO memory"}};

struct Held {
  HolderKind kind;
  std::int64_t bytes = 0;
};

// A later version may name holders that this one does not know.
std::vector<Held> held_memory(Bytes list) {
  std::vector<Held> all;
  while (!list.empty()) {
    Bytes item = take_until(list, ',');
    const Bytes name = take_until(item, '=');
    const auto* const known = std::ranges::find(kHolderKinds, name, &HolderKind::name);
    if (const std::int64_t bytes = parse_int(item).value_or(0); bytes > 0)
      all.push_back({known != std::end(kHolderKinds) ? *known : HolderKind{name, name}, bytes});
  }
  return all;
}

bool has_reached_budget(const Facts& facts) { return facts.full_limit == "memory-budget"; }

std::int64_t reached_limit(const Facts& facts) {
  return has_reached_budget(facts) ? facts.memory_budget : facts.memory_max;
}

}  // namespace

std::string memory_evidence(const Facts& facts) {
  const std::int64_t limit = reached_limit(facts);
  std::vector<std::string> parts;
  for (const auto& [kind, bytes] : held_memory(facts.memory_holders))
    if (parts.empty() || bytes >= limit / 50)
      parts.push_back(fmt::format("{} for {}", memory_text(bytes), kind.words));
  if (parts.empty()) return {};
  return fmt::format("With a {} of {}, it uses {}.", facts.full_limit, memory_text(limit),
                     fmt::join(parts, ", "));
}

std::string disk_evidence(const Facts& facts) {
  const Facts::DataDisk& disk = facts.disk;
  std::string text = fmt::format("They take {}, and there is room for {}.",
                                 memory_text(disk.value_bytes), memory_text(disk.capacity));
  if (disk.waits > 0)
    text += fmt::format(
        " Since its start, clients have found {} keys, needed {} values from the disk, and waited "
        "{} µs on average for it.",
        facts.hits, disk.misses, disk.wait_us / disk.waits);
  return text;
}

std::optional<Remedy> free_memory(const Scene& scene, const std::string& address) {
  const Facts& facts = scene.node(address).facts;
  if (facts.disk.is_the_limit() && !has_reached_budget(facts))
    return Remedy{scene.platform.is_kubernetes()
                      ? "Delete keys, or raise 'disk' in the resource."
                      : "Delete keys, or raise data-disk-size if the disk has room."};
  const Bytes more = scene.platform.is_kubernetes() ? "raise 'memory' in the resource"
                     : has_reached_budget(facts)
                         ? "raise memory-budget and the limit of its container if the machine has "
                           "room"
                         : "raise maxmemory if the machine has room";
  for (const auto& [kind, bytes] : held_memory(facts.memory_holders))
    if (!kind.advice.empty() && bytes >= reached_limit(facts) / 10)
      return Remedy{fmt::format("{} Otherwise delete keys, or {}.", kind.advice, more),
                    {fmt::format("{} {}", scene.platform.cli(address), kind.question)}};
  if (!has_reached_budget(facts)) return std::nullopt;
  return Remedy{fmt::format("Delete keys, or {}.", more)};
}

}  // namespace banyan::operations

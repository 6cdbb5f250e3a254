#include "deploy/memory_limit.h"

#include "base/number.h"
#include "deploy/settings.h"
#include "node/disk/share.h"
#include "node/storage/memory_budget.h"

namespace banyan::deploy {

bool MemoryLimit::is_tighter_than(const MemoryLimit& before) const {
  if (bytes == kNone && !is_unknown) return false;
  return bytes < before.bytes || bytes - backlog < before.bytes - before.backlog ||
         disk < before.disk || evicts > before.evicts || (is_unknown && !before.is_unknown);
}

MemoryLimit limit_of(const SettingValues& values, std::int64_t total, Disk disk) {
  const auto value = [&](Bytes name) {
    return values.contains(name) ? std::string(value_in(values, name)) : default_of(name)->value;
  };
  config::Memory memory;
  memory.max_bytes = parse_int(value("maxmemory")).value_or(0);
  memory.is_automatic = value("maxmemory-auto") == "yes";
  memory.budget_bytes = parse_int(value("memory-budget")).value_or(0);
  using Files = node::Machine::Files;
  const Files files = value("appendonly") == "yes" ? Files::append_only
                      : value("save").empty()      ? Files::transfers
                                                   : Files::snapshots;
  const std::int64_t bytes =
      node::memory_budget(memory, {total, disk.room, files, disk.size}).limit;
  const std::string policy = value("maxmemory-policy");
  using Evicts = MemoryLimit::Evicts;
  return {
      .bytes = bytes <= 0 ? MemoryLimit::kNone : std::min(bytes, MemoryLimit::kNone),
      .backlog = std::min(parse_int(value("repl-backlog-size")).value_or(0), MemoryLimit::kNone),
      .disk = node::capacity_of_disk(parse_int(value("data-disk-size")).value_or(0)),
      .evicts = policy.starts_with("allkeys")    ? Evicts::all_keys
                : policy.starts_with("volatile") ? Evicts::expiring_keys
                                                 : Evicts::nothing,
      .is_unknown = memory.is_automatic && total == 0};
}

}  // namespace banyan::deploy

#include "deploy/losses.h"

#include <bit>

#include "base/amounts.h"
#include "deploy/cluster_view.h"
#include "deploy/differences.h"
#include "deploy/memory_limit.h"
#include "deploy/settings.h"
#include "deploy/slot_moves.h"

namespace banyan::deploy {
namespace {

// A server that reports no room derives its limit from the size of the disk.
Disk disk_of(const Seen& server) {
  const std::int64_t room = server.figure("dir_disk_room");
  const std::int64_t size = server.figure("dir_disk_size");
  return {.room = room > 0 ? room : size, .size = size};
}

MemoryLimit present_limit(const Seen& server) {
  return limit_of(server.settings, server.figure("total_system_memory"), disk_of(server));
}

// A pod that is replaced gets the size that is described.
MemoryLimit limit_to_come(const View& view, const Seen& server) {
  const std::int64_t container = view.description.container_bytes;
  const bool is_replaced = server.is_outdated && view.description.machines.empty();
  return limit_of(settings_to_come(view, server),
                  !is_replaced     ? server.figure("total_system_memory")
                  : container != 0 ? container
                                   : MemoryLimit::kNone / 100,
                  disk_of(server));
}

std::int64_t counted_bytes(const Seen& server) {
  return server.facts.memory - server.figure("mem_not_counted_for_evict");
}

// The amount is rounded up, so that a plan or a status does not change with every write.
std::string amount_text(std::int64_t bytes) {
  const auto step =
      static_cast<std::int64_t>(std::bit_ceil(static_cast<std::uint64_t>(bytes) / 32));
  return memory_text((bytes + step - 1) / step * step);
}

// Returns an empty text if the bytes fit, with a fiftieth to spare for clients.
std::string overflow_of(const Seen& server, std::int64_t bytes, const MemoryLimit& limit,
                        Bytes why) {
  using Evicts = MemoryLimit::Evicts;
  if (bytes <= limit.bytes - limit.bytes / 50) return "";
  return fmt::format("{} would {}, because it needs about {}{}, and its limit will be {}.",
                     server.name,
                     limit.evicts == Evicts::nothing    ? "refuse writes"
                     : limit.evicts == Evicts::all_keys ? "evict keys"
                                                        : "evict keys or refuse writes",
                     amount_text(bytes), why, memory_text(limit.bytes));
}

std::string loss_of_server(const View& view, const Seen& server) {
  if (server.is_outdated && server.leads() && view.description.copies == 1 &&
      !view.description.is_ephemeral) {
    const SettingValues values = settings_to_come(view, server);
    if (value_in(values, "appendonly") == "no" && value_in(values, "save").empty())
      return fmt::format(
          "{} would lose its keys in a restart, because it saves no files and has no replica.",
          server.name);
  }
  const MemoryLimit before = present_limit(server), next = limit_to_come(view, server);
  if (!next.is_tighter_than(before)) return "";
  const std::int64_t growth = std::max<std::int64_t>(next.backlog - before.backlog, 0);
  return overflow_of(server, counted_bytes(server) + growth, next, "");
}

}  // namespace

bool gets_tighter_limit(const View& view, const Seen& member) {
  return !member.is_sentinel && limit_to_come(view, member).is_tighter_than(present_limit(member));
}

// Replicas count too, because they get the settings first, and may become primaries.
Losses losses_of_settings(const View& view) {
  Losses losses;
  std::set<int> shards;
  for (const bool are_replicas : {false, true})
    for (const Seen& server : view.members) {
      if (!server.is_wanted || server.facts.keys == 0 || server.facts.is_replica != are_replicas ||
          shards.contains(server.shard))
        continue;
      if (std::string loss = loss_of_server(view, server); !loss.empty()) {
        shards.insert(server.shard);
        losses.push_back(std::move(loss));
      }
    }
  return losses;
}

// A migration does not stop at the limit of its target. What arrives also fills the backlog.
Losses losses_of_moves(const View& view, bool counts_on_settings) {
  const std::vector<Move> moves = moves_of(view);
  Losses losses;
  for (const Seen& target : view.members) {
    const std::int64_t arriving = arriving_bytes(moves, target);
    if (arriving == 0) continue;
    MemoryLimit limit = limit_to_come(view, target);
    if (!counts_on_settings) limit.bytes = std::min(limit.bytes, present_limit(target).bytes);
    const std::int64_t backlog = std::clamp<std::int64_t>(
        limit.backlog - target.figure("mem_replication_backlog"), 0, arriving);
    if (std::string loss = overflow_of(target, counted_bytes(target) + arriving + backlog, limit,
                                       " with the slots that it receives");
        !loss.empty())
      losses.push_back(std::move(loss));
  }
  return losses;
}

bool measure_moves(Wire& wire, View& view) {
  if (losses_of_moves(view, false).empty()) return false;
  const std::vector<Move> moves = moves_of(view);
  for (Seen& member : view.members)
    if (std::ranges::count(moves, &member, &Move::source) > 0) measure_slots(wire, member);
  return true;
}

operations::SlotRanges lost_slots(const View& view) {
  operations::SlotRanges slots;
  if (const Seen* const teller = view.description.is_cluster ? teller_of(view) : nullptr)
    for (const operations::ClusterNode& node : teller->known)
      if (is_lost(view, node)) slots.insert(slots.end(), node.slots.begin(), node.slots.end());
  return operations::join_slots(std::move(slots));
}

Bytes consent_of(const View& view) {
  return view.description.machines.empty() ? "'allowEviction: true'" : "--allow-eviction";
}

NextStep refuse_losses(const View& view, const Losses& losses) {
  if (losses.empty() || view.description.allows_eviction) return std::nullopt;
  return make_step(Step::Kind::blocked, "{} Give it more room, or accept that with {}.",
                   losses.front(), consent_of(view));
}

}  // namespace banyan::deploy

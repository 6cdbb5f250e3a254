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

struct Need {
  std::int64_t bytes;
  std::int64_t fixed;  // the part that cannot move to a disk

  Need plus_fixed(std::int64_t more) const { return {bytes + more, fixed + more}; }
};

Need need_of(const Seen& server) {
  return Need{server.facts.data(), server.facts.fixed_memory()}.plus_fixed(
      -server.figure("mem_not_counted_for_evict"));
}

// The keys that leave a server are taken to be like those that stay.
Need need_with(const std::vector<Move>& moves, const Seen& target, std::int64_t arriving) {
  double fixed_share = 0;
  for (const Move& move : moves)
    if (const operations::Facts& source = move.source->facts; move.target == &target)
      fixed_share = std::max(fixed_share, static_cast<double>(source.fixed_memory() + 1) /
                                              static_cast<double>(source.data() + 1));
  const Need present = need_of(target);
  return {present.bytes + arriving,
          present.fixed + static_cast<std::int64_t>(fixed_share * static_cast<double>(arriving))};
}

// The amount is rounded up, so that a plan or a status does not change with every write.
std::string amount_text(std::int64_t bytes) {
  const auto step =
      static_cast<std::int64_t>(std::bit_ceil(static_cast<std::uint64_t>(bytes) / 32));
  return memory_text((bytes + step - 1) / step * step);
}

// Returns an empty text if the bytes fit, with a fiftieth to spare for clients. A disk is of use
// only while a tenth of the memory is left for values that can move.
std::string overflow_of(const Seen& server, const Need& need, const MemoryLimit& limit, Bytes why) {
  using Evicts = MemoryLimit::Evicts;
  const std::int64_t memory = limit.bytes - limit.bytes / 50;
  const bool has_useful_disk = limit.disk > 0 && need.fixed <= limit.bytes / 10 * 9;
  if (need.bytes <= memory + (has_useful_disk ? limit.disk : 0)) return "";
  const std::int64_t bytes =
      limit.disk > 0 && !has_useful_disk ? std::min(need.bytes, need.fixed / 9 * 10) : need.bytes;
  return fmt::format(
      "{} would {}, because it needs about {}{}, and its limit will be {}.", server.name,
      limit.evicts == Evicts::nothing    ? "refuse writes"
      : limit.evicts == Evicts::all_keys ? "evict keys"
                                         : "evict keys or refuse writes",
      amount_text(bytes), why, memory_text(limit.bytes + (has_useful_disk ? limit.disk : 0)));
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
  return overflow_of(server, need_of(server).plus_fixed(growth), next, "");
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
    if (!counts_on_settings) {
      limit.bytes = std::min(limit.bytes, present_limit(target).bytes);
      limit.disk = std::min(limit.disk, present_limit(target).disk);
    }
    const std::int64_t backlog = std::clamp<std::int64_t>(
        limit.backlog - target.figure("mem_replication_backlog"), 0, arriving);
    if (std::string loss =
            overflow_of(target, need_with(moves, target, arriving).plus_fixed(backlog), limit,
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

#include "node/storage/transit.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/amounts.h"
#include "node/clients/metrics.h"
#include "node/clients/pause.h"
#include "node/storage/eviction.h"

namespace banyan::node {

std::int64_t Transit::held_bytes() const {
  return static_cast<std::int64_t>(node_.keyspace().snapshots().memory()->bytes()) + log_bytes_;
}

std::int64_t Transit::room() const {
  if (node_.eviction().guard().is_short()) return 0;
  const MemoryBudget& budget = node_.eviction().budget();
  const std::int64_t data = static_cast<std::int64_t>(node_.env().allocated_bytes()) - held_bytes();
  return std::max(budget.spare(std::max<std::int64_t>(data, 0)), budget.transit_min());
}

bool Transit::has_room_for_copy(std::int64_t first, std::int64_t more) const {
  const MemoryBudget& budget = node_.eviction().budget();
  if (first <= budget.transit_min()) return true;  // freeing it would gain nothing
  const std::int64_t needed = static_cast<std::int64_t>(node_.env().allocated_bytes()) +
                              std::min(more, MemoryBudget::kUnknown);
  if (budget.spare(needed) >= 0) return true;
  // Without a disk for the snapshot, the margin is better used than the synchronisation refused.
  return needed <= budget.total && !spool_.has_room_for(static_cast<std::uint64_t>(first));
}

void Transit::on_turn() {
  if (log_bytes_ > 0 || holds_writers_ || !spool_.is_idle() ||
      node_.keyspace().snapshots().is_walking()) [[unlikely]]
    review();
}

void Transit::tick() {
  spool_.tick();
  review();
}

void Transit::review() {
  const std::int64_t least = node_.eviction().budget().transit_min(), held = held_bytes();
  const std::int64_t room = held > least / 4 ? this->room() : least;
  spool_.on_turn(room, held > room);
  // Other holders, such as MIGRATE, are not relieved by writers that wait.
  const bool can_help =
      log_bytes_ > 0 || spool_.has_parcels_in_memory() || node_.keyspace().snapshots().is_walking();
  const Advance reached{node_.env().main_loop().now(), held, spool_.written_bytes()};
  if (!holds_writers_) {
    if (!can_help || held <= room + least) return;
    advance_ = reached;
    return set_hold(true);
  }
  if (!can_help || held <= room + least / 2) return set_hold(false);
  if (reached.held < advance_.held || reached.written > advance_.written) advance_ = reached;
  if (reached.at - advance_.at < kStandstillMax) return;
  advance_ = reached;
  spool_.give_up(fmt::format(
      "data in transit hold {}, which is more than memory-budget leaves for them, and {}",
      memory_text(held),
      spool_.trouble().empty() ? "they do not advance, not even to the disk" : spool_.trouble()));
  node_.logger().warning("Ending the transfers that do not advance, because {}.", spool_.loss());
  node_.wake_main();
}

void Transit::set_hold(bool holds) {
  const Instant now = node_.env().main_loop().now();
  node_.main_worker().alone([&] {
    holds_writers_ = holds;
    if (!holds) return node_.pause().end(PausePurpose::memory);
    node_.pause().begin(PausePurpose::memory, now, Pause::kForEver, dispatch::PauseKind::write);
    ++holds_;
  });
  if (!holds || now < next_notice_) return;
  next_notice_ = now + 1min;
  node_.logger().warning(
      "Writes are slowed down, because data in transit fill memory-budget faster than they are "
      "sent or buffered on disk.");
}

}  // namespace banyan::node

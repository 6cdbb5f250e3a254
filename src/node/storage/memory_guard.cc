// The kernel kills a container by its resident memory, and no fixed margin above `maxmemory` is
// enough for every workload. Eviction cannot follow the resident memory alone, however, because
// evicting a key seldom frees a whole page, so the cache would become empty.
#include "node/storage/memory_guard.h"

#include <algorithm>

#include "base/amounts.h"
#include "node/clients/worker.h"

namespace banyan::node {
namespace {

constexpr std::int64_t kFastestGrowthPerMicrosecond = 2000;  // bytes
constexpr Duration kShortestLookPeriod = 1ms, kLongestLookPeriod = 1s, kShortageLogPeriod = 10s;

}  // namespace

void MemoryGuard::set_total(std::int64_t total, std::int64_t limit) {
  if (total == total_ && limit == limit_) return;
  total_ = total;
  limit_ = limit;
  percent_ = reduction_ = 0;
  is_exhausted_ = false;
  next_look_ = Instant{};
}

std::int64_t MemoryGuard::measure() {
  Env& env = node_.env();
  const ProcessStats memory = env.process_stats();
  const auto resident = static_cast<std::int64_t>(memory.resident_bytes);
  const auto free = static_cast<std::int64_t>(memory.allocator_resident_bytes) -
                    static_cast<std::int64_t>(memory.allocator_active_bytes);
  occupied_bytes_ = std::max(resident - std::max<std::int64_t>(free, 0),
                             static_cast<std::int64_t>(memory.allocator_active_bytes));
  if (resident * 100 < total_ * kPurgePercent || free * 100 < total_) return resident;
  env.return_free_memory();
  return static_cast<std::int64_t>(env.process_stats().resident_bytes);
}

std::int64_t MemoryGuard::transit_bytes() const {
  return static_cast<std::int64_t>(node_.keyspace().snapshots().memory()->bytes() +
                                   node_.log().figures().bytes_beyond_backlog());
}

void MemoryGuard::look(const Loop& loop) {
  if (total_ == 0) return;
  const Instant now = loop.precise_now();
  Instant due = next_look_;
  if (now < due || !next_look_.compare_exchange_strong(due, now + kShortestLookPeriod)) return;
  const std::int64_t resident = measure();
  const Duration safe((total_ / 100 * kShortPercent - resident) / kFastestGrowthPerMicrosecond);
  next_look_ = now + std::clamp(safe, kShortestLookPeriod, kLongestLookPeriod);
  const std::int64_t percent = resident * 100 / total_;
  // Writers wait for the data in transit, which are on their way to the disk by now. A client of a
  // server without a limit gets no error for that part, which Transit keeps to a thirty-second.
  const std::int64_t passing =
      limit_ == 0 && percent >= kExhaustedPercent ? std::min(transit_bytes(), total_ / 32) : 0;
  is_exhausted_ = (resident - passing) * 100 / total_ >= kExhaustedPercent;
  if (percent_.exchange(percent) < kShortPercent && percent >= kShortPercent)
    node_.env().main_loop().post([this] { relieve(); });
}

void MemoryGuard::tick() {
  look(node_.env().main_loop());
  if (percent_ >= kShortPercent) return relieve();
  reduction_ = std::max<std::int64_t>(0, reduction_ - limit_ / 1000 - 1);
}

void MemoryGuard::relieve() {
  if (percent_ < kShortPercent) return;
  const Worker::Inside inside(node_.main_worker());
  const store::SnapshotGuard& snapshots = node_.keyspace().snapshots();
  const std::int64_t held = transit_bytes();
  if (const Instant now = node_.env().main_loop().now(); now >= next_warning_) {
    next_warning_ = now + kShortageLogPeriod;
    node_.logger().warning(
        "The process uses {} % of the {} available to it, and data in transit hold {} of that. {}",
        percent_.load(), memory_text(total_), memory_text(held),
        node_.policy().is_replica
            ? "A replica cannot refuse the writes of its primary, so give it more memory."
            : fmt::format("Writes that need memory are refused from {} % on.", kExhaustedPercent));
  }
  // Data in transit make room first. Besides, a snapshot would keep the evicted keys.
  if (held < total_ / 50 && !snapshots.is_walking())
    reduction_ = std::min(reduction_ + limit_ / 100, limit_ / 2);
}

}  // namespace banyan::node

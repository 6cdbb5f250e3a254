#include "node/disk/disk_health.h"

#include <fmt/format.h>

#include "node/clients/worker.h"

namespace banyan::node {

Error DiskHealth::hang_error() {
  return {Errc::custom,
          "IOERR The value is on a disk that does not answer. Check the device that holds 'dir'."};
}

void DiskHealth::note_failure(const store::ColdRead& read) {
  ++failed_reads_;
  const std::lock_guard lock(mutex_);
  if (damages_.size() < kDamagesMax)
    damages_.try_emplace(read.id, read.database, read.key, std::string(read.record.error().text()));
}

std::vector<store::ColdRead> DiskHealth::tick() {
  const Instant now = node_.env().main_loop().now();
  watch_calls(now);
  watch_writes(now);
  std::vector<store::ColdRead> again = review_damages();
  if (now < next_review_ || hangs_) again.clear();
  if (!again.empty()) next_review_ = now + 1s;
  publish(
      watch_.state() == storage::DiskWatch::State::works
          ? damage_error_
          : "The disk with the cold values does not answer. Check the device that holds 'dir'.");
  return again;
}

void DiskHealth::watch_calls(Instant now) {
  const store::ColdTotals& totals = segments_.totals();
  const auto progress = static_cast<std::int64_t>(totals.reads + totals.writes);
  // The lines that the watch returns are about the append-only file.
  (void)watch_.look(totals.calls_in_progress > 0 ? std::optional(progress) : std::nullopt, now);
  hangs_ = watch_.state() == storage::DiskWatch::State::hangs;
  if (!hangs_) return;
  for (const auto& worker : node_.workers())
    worker->dispatcher().host().post_inside(
        [&fetcher = worker->dispatcher().fetcher()] { fetcher.give_up(hang_error()); });
}

void DiskHealth::watch_writes(Instant now) {
  const std::string trouble = segments_.trouble();
  if (now >= next_retry_) {
    next_retry_ = now + 1s;
    segments_.write_if_idle();
  }
  if (std::exchange(logged_trouble_, trouble).empty() == trouble.empty()) return;
  if (trouble.empty()) return node_.logger().notice("Values can move to the disk of 'dir' again.");
  node_.logger().warning(
      "Cannot move values to the disk of 'dir' ({}). They stay in memory, so maxmemory-policy "
      "applies until that succeeds.",
      trouble);
}

std::vector<store::ColdRead> DiskHealth::review_damages() {
  std::unique_lock lock(mutex_);
  const std::map<std::uint64_t, Damage> damages = damages_;
  lock.unlock();
  store::Keyspace& keyspace = node_.keyspace();
  std::vector<store::ColdRead> remaining;
  damage_error_.clear();
  for (const auto& [id, damage] : damages) {
    const store::Key key = keyspace.key(damage.key);
    keyspace.lock(store::Keyspace::lock_of(key));
    const store::Table::Slot slot = keyspace.table(damage.database, key).find(key.text, key.hash);
    const bool remains = slot && slot.entry()->is_cold() && slot.entry()->cold().place.id() == id;
    if (remains) remaining.emplace_back(damage.database, *slot.entry());
    keyspace.unlock(store::Keyspace::lock_of(key));
    if (!remains) {
      const std::lock_guard erasing(mutex_);
      damages_.erase(id);
    } else if (damage_error_.empty()) {
      damage_error_ = fmt::format(
          "The value of the key {:?} in database {} cannot be read from the disk of 'dir': {}. "
          "Let a replica take over, or delete the key.",
          damage.key.substr(0, 128), damage.database, damage.cause);
    }
  }
  has_damage_ = !remaining.empty();
  return remaining;
}

void DiskHealth::publish(const std::string& error) {
  if (node_.policy().data_disk_error == error) return;
  error.empty() ? node_.logger().notice("The disk with the cold values has no known fault now.")
                : node_.logger().warning("{}", error);
  node_.main_worker().alone([&] {
    node_.policy().data_disk_error = error;
    node_.policy().refresh();
  });
}

}  // namespace banyan::node

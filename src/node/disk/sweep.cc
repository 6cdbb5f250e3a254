#include "node/disk/sweep.h"

#include "commands/cold_record.h"

namespace banyan::node {

bool may_spill(const store::TableSet& tables, const store::Entry& entry, std::size_t bytes_min) {
  return commands::may_go_cold(entry, bytes_min) &&
         (tables.observer() == nullptr || !tables.observer()->needs_value(entry));
}

Sweep::Step Sweep::step(Spills spills) {
  constexpr std::int64_t kBucketsMax = 16, kFreedBytesMax = 64L * 1024;
  if (!pass_.seek(keyspace_.database_count(),
                  [this](unsigned number) -> const auto& { return keyspace_.database(number); }))
    return {.spillable_bytes = std::exchange(spillable_bytes_, 0),
            .left_bytes = std::exchange(left_bytes_, 0)};
  Step step;
  const store::LockSet lock = store::lock_of_table(pass_.table);
  keyspace_.lock(lock);
  store::Table& table = keyspace_.database(pass_.database).table(pass_.table);
  std::int64_t buckets = 0;
  pass_.step(table, [&](std::uint32_t bucket) {
    const Spills here =
        keyspace_.snapshots().has_halted_in(table, bucket) ? Spills::nothing : spills;
    table.exchange_each(bucket, [&](store::Entry* entry) {
      ++step.keys;
      return entry->is_cold() ? entry : visit(entry, here, step);
    });
    return ++buckets < kBucketsMax && step.freed_bytes < kFreedBytesMax;
  });
  keyspace_.unlock(lock);
  return step;
}

store::Entry* Sweep::visit(store::Entry* entry, Spills spills, Step& step) {
  constexpr std::size_t kValueSamples = 4;
  const std::size_t bytes_min = spills == Spills::small_ones_too ? 0 : commands::kColdBytesMin;
  if (!may_spill(keyspace_.database(pass_.database), *entry, bytes_min)) return entry;
  const auto bytes = static_cast<std::int64_t>(entry->memory_bytes(kValueSamples));
  spillable_bytes_ += bytes;
  const bool is_wanted =
      spills >= Spills::everything || (spills == Spills::unused && entry->age() > 0);
  persist::OwnedEntry stub = is_wanted ? segments_.spill(*entry) : nullptr;
  if (stub == nullptr) {
    left_bytes_ += bytes;
    entry->set_age(std::min(entry->age() + 1, 1));
    return entry;
  }
  step.freed_bytes += bytes - static_cast<std::int64_t>(stub->memory_bytes());
  return stub.release();
}

}  // namespace banyan::node

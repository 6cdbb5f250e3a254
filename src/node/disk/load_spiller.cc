#include "node/disk/load_spiller.h"

#include "commands/cold_record.h"

namespace banyan::node {

LoadSpiller::LoadSpiller(DataDisk& disk) : disk_(disk), env_(disk.env()) {
  const MemoryLevel level = disk.spiller().level();
  limit_ = level.limit;
  if (level.limit != 0)
    allocated_at_mark_ =
        static_cast<std::int64_t>(env_.allocated_bytes()) + level.mark() - level.used;
  has_reached_mark_ = excess() > 0;
}

void LoadSpiller::keep(unsigned database, values::Type type, std::string prefix) {
  kept_.push_back({database, type, std::move(prefix)});
}

bool LoadSpiller::is_kept(unsigned database, const store::Entry& entry) const {
  return keeps_ && std::ranges::any_of(kept_, [&](const Kept& kept) {
           return kept.type == entry.type() && kept.database == database &&
                  entry.key().starts_with(kept.prefix);
         });
}

bool LoadSpiller::may_spill_new(unsigned database, const store::Entry& entry) {
  if (!is_kept(database, entry)) return commands::may_go_cold(entry);
  // The key of this entry is among those that have been announced.
  const auto bytes = static_cast<std::int64_t>(entry.memory_bytes(kValueSamples)) - kStubBytes;
  kept_bytes_ += bytes;
  if (kept_bytes_ + keys_announced_ * kStubBytes > limit_) keeps_ = false;
  return false;
}

std::int64_t LoadSpiller::excess() const {
  return static_cast<std::int64_t>(env_.allocated_bytes()) - allocated_at_mark_;
}

void LoadSpiller::wait_for_disk() {
  while (disk_.segments().is_behind() && !disk_.segments().has_trouble() &&
         disk_.segments().write_next()) {
  }
}

store::Entry* LoadSpiller::on_made(unsigned database, store::Entry* entry) {
  if (!may_spill_new(database, *entry) || !has_reached_mark_.load(std::memory_order_relaxed))
    return entry;
  wait_for_disk();
  persist::OwnedEntry stub = disk_.segments().spill(*entry);
  if (stub == nullptr) return entry;
  store::Entry::destroy(entry);
  return stub.release();
}

void LoadSpiller::on_inserted(std::size_t keys,
                              std::span<const std::shared_ptr<store::TableSet>> content,
                              std::span<std::mutex> locks) {
  std::int64_t excess = this->excess();
  const std::int64_t to_come = keys_to_come_ -= static_cast<std::int64_t>(keys);
  if (excess + std::max(to_come, 0L) * kStubBytes > 0) has_reached_mark_ = true;
  excess -= disk_.segments().totals().buffer_bytes;
  const auto spill = [&](store::Entry* entry) {
    const bool may_spill = commands::may_go_cold(*entry) && !is_kept(pass_.database, *entry);
    persist::OwnedEntry stub = may_spill ? disk_.segments().spill(*entry) : nullptr;
    if (stub == nullptr) return entry;
    excess -= static_cast<std::int64_t>(entry->memory_bytes(kValueSamples));
    return stub.release();
  };
  const std::unique_lock passing(passing_, std::try_to_lock);
  if (passing && !keeps_ && std::exchange(did_pass_keep_, false)) {
    pass_ = {};
    has_passed_ = false;
  }
  // The steps are few, because the memory may be taken by the old data of a replica.
  for (int steps = 0; passing && steps < 1024 && excess > 0 && !has_passed_; ++steps) {
    has_passed_ = !pass_.seek(static_cast<unsigned>(content.size()),
                              [&](unsigned number) -> const auto& { return *content[number]; });
    if (has_passed_) return;
    wait_for_disk();
    const std::lock_guard lock(locks[pass_.table % locks.size()]);
    store::Table& table = content[pass_.database]->table(pass_.table);
    pass_.step(table,
               [&](std::uint32_t bucket) { return table.exchange_each(bucket, spill), false; });
  }
}

}  // namespace banyan::node

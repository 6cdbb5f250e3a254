#include "node/disk/compaction.h"

#include <algorithm>

namespace banyan::node {

// A snapshot pins the segments, so compacting them would only take more room.
void Compaction::consider(std::int64_t memory_limit) {
  if (is_running() || env_.main_loop().now() < rests_until_ || keyspace_.snapshots().is_walking())
    return;
  victims_ = segments_.choose_victims();
  is_collecting_ = true;
  has_passed_ = false;
  memory_left_ = memory_max_ = std::max<std::int64_t>(memory_limit / 64, 256L * 1024);
  moved_before_round_ = moved_bytes_;
}

bool Compaction::step() {
  constexpr int kMovesAtOnce = 64;
  if (!is_running()) return false;
  if (is_collecting_) return collect(), true;
  for (; reading_.size() < kReadsAtOnce && !stretches_.empty();
       stretches_.erase(stretches_.begin()))
    reading_.emplace_back(ColdReads::make(env_, std::move(stretches_.begin()->second), 1))
        ->start_together();
  if (!reading_.empty()) {
    if (!reading_.front()->is_done() || (segments_.is_behind() && !segments_.has_trouble()))
      return false;
    std::vector<store::ColdRead>& reads = reading_.front()->reads();
    for (int i = 0; i < kMovesAtOnce && !reads.empty(); ++i, reads.pop_back()) move(reads.back());
    if (!reads.empty()) return true;
    reading_.pop_front();
    segments_.release_unused();
    return true;
  }
  is_collecting_ = !has_passed_;
  memory_left_ = memory_max_;
  if (is_collecting_) return true;
  victims_.clear();
  // The stubs may be in tables that are being loaded or freed, or their records may be damaged.
  if (moved_bytes_ == moved_before_round_) rests_until_ = env_.main_loop().now() + 5s;
  return true;
}

void Compaction::collect() {
  has_passed_ = !pass_.seek(keyspace_.database_count(), [this](unsigned number) -> const auto& {
    return keyspace_.database(number);
  });
  is_collecting_ = !has_passed_ && memory_left_ > 0;
  if (!is_collecting_) return;
  const auto note = [this](const store::Entry& entry) {
    if (!entry.is_cold()) return;
    const store::ColdPlace place = entry.cold().place;
    if (!std::ranges::binary_search(victims_, place.segment->number())) return;
    stretches_[place.id() >> kStretchBits].emplace_back(pass_.database, entry);
    memory_left_ -= static_cast<std::int64_t>(sizeof(store::ColdRead) * 3 / 2 + entry.key().size());
  };
  const store::LockSet lock = store::lock_of_table(pass_.table);
  keyspace_.lock(lock);
  const store::Table& table = keyspace_.database(pass_.database).table(pass_.table);
  int buckets = 0;
  pass_.step(table, [&](std::uint32_t bucket) {
    table.visit_bucket(bucket, false, note);
    return ++buckets < 32;
  });
  keyspace_.unlock(lock);
}

void Compaction::move(store::ColdRead& read) {
  if (!read.record) return on_failure_(read);
  const store::Key key = keyspace_.key(read.key);
  keyspace_.lock(store::Keyspace::lock_of(key));
  store::Table& table = keyspace_.table(read.database, key);
  if (const store::Table::Slot slot = table.find(key.text, key.hash);
      slot && read.is_for(*slot.entry()))
    if (persist::OwnedEntry stub = segments_.rewrite(*slot.entry(), *read.record)) {
      table.exchange(slot, stub.release());
      moved_bytes_ += read.value.place.size;
    }
  keyspace_.unlock(store::Keyspace::lock_of(key));
}

}  // namespace banyan::node

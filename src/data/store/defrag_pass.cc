#include "data/store/defrag_pass.h"

namespace banyan::store {

LockSet DefragPass::next_lock() {
  for (; database_ < keyspace_.database_count(); ++database_, table_ = 0) {
    if (bucket_ == 0 && table_ < keyspace_.table_count())
      table_ = keyspace_.database(database_).next_used(table_);
    if (table_ < keyspace_.table_count()) return lock_of_table(table_);
  }
  return {};
}

void DefragPass::step() {
  CHECK(!keyspace_.snapshots().is_walking());
  Table& table = keyspace_.database(database_).table(table_);
  if (!unfinished_.empty()) return continue_value(table);
  if (bucket_ < table.bucket_count())
    return table.defragment(bucket_++, mover_, [this](Entry* entry) { return offer(entry); });
  bucket_ = 0;
  ++table_;
}

Entry* DefragPass::offer(Entry* entry) {
  const std::uint64_t hits_before = mover_.hits;
  mover_.offer(entry);
  if (const std::uint64_t cursor = entry->defragment(mover_, 0))
    unfinished_.push_back({std::string(entry->key()), cursor});
  ++(mover_.hits != hits_before ? keys_.hits : keys_.misses);
  return entry;
}

void DefragPass::continue_value(const Table& table) {
  BigValue& value = unfinished_.back();
  const Table::Slot slot = table.find(value.key, keyspace_.key(value.key).hash);
  value.cursor = slot ? slot.entry()->defragment(mover_, value.cursor) : 0;
  if (value.cursor == 0) unfinished_.pop_back();
}

}  // namespace banyan::store

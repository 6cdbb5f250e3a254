#include "data/store/snapshot.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/touch.h"

namespace banyan::store {

namespace {
constexpr std::size_t kAllWork = std::numeric_limits<std::size_t>::max();
}  // namespace

std::shared_ptr<Walk> SnapshotGuard::begin(std::vector<Walk::Part> parts, SnapshotSink& sink) {
  ++context_.version;
  auto walk = std::make_shared<Walk>(std::move(parts), sink, context_.version, lock_);
  for (const Walk::Part& part : walk->parts_) walk->keys_total_ += part.keys();
  walks_.push_back(walk);
  context_.walking = true;
  return walk;
}

std::uint64_t Walk::Part::keys() const {
  if (only == nullptr) return tables->size();
  std::uint64_t keys = 0;
  for (std::uint32_t table = 0; table < tables->table_count(); ++table)
    if (covers(table)) keys += tables->table(table).size();
  return keys;
}

void SnapshotGuard::finish(const std::shared_ptr<Walk>& walk) {
  CHECK(walk->next_table() == nullptr);
  CHECK(std::erase(walks_, walk) == 1);
  context_.walking = !walks_.empty();
}

void SnapshotGuard::abandon(Walk& walk) {
  const std::lock_guard lock(walk.lock_);
  walk.sink_ = nullptr;
}

bool SnapshotGuard::has_halted_in(const Table& table, std::uint32_t number) {
  if (!is_walking() || table.bucket_head(number).version == context_.version) return false;
  const std::lock_guard lock(lock_);
  return std::ranges::any_of(walks_, [&](const auto& walk) {
    return walk->halt_.table == &table && walk->halt_.bucket == number;
  });
}

void SnapshotGuard::on_detached(const TableSet& tables) {
  std::shared_ptr<Charge> charge;
  const auto is_it = [&](const Walk::Part& part) { return part.tables.get() == &tables; };
  for (const std::shared_ptr<Walk>& walk : walks_) {
    if (std::ranges::none_of(walk->parts_, is_it)) continue;
    if (charge == nullptr) charge = std::make_shared<Charge>(memory_, tables.estimated_bytes());
    walk->detached_.push_back(charge);
  }
}

void SnapshotGuard::preserve(Table& table, std::uint32_t number) {
  if (table.bucket_head(number).version == context_.version) return;
  const std::lock_guard lock(lock_);
  std::size_t work = kAllWork;
  CHECK(save(table, number, nullptr, work));
}

// Under lock_. Saves the bucket for every walk: as far as `work` goes for the one that goes in
// pieces; whole for the others, once that one is through. False when it is not.
bool SnapshotGuard::save(Table& table, std::uint32_t number, Walk* in_pieces, std::size_t& work) {
  Bucket& chain = table.bucket_head(number);
  if (chain.version == context_.version) return true;
  if (in_pieces != nullptr && is_newer(in_pieces->number_, chain.version) &&
      !in_pieces->emit(table, number, work))
    return false;
  for (const std::shared_ptr<Walk>& walk : walks_) {
    if (walk.get() == in_pieces || !is_newer(walk->number_, chain.version)) continue;
    std::size_t all = kAllWork;
    CHECK(walk->emit(table, number, all));
  }
  chain.version = context_.version;
  return true;
}

Table* Walk::next_table() const {
  return part_ < parts_.size() ? &parts_[part_].tables->table(table_) : nullptr;
}

// (Whether the next table has any buckets is not ours to see before its partition is locked.)
void Walk::go_to_next_table() {
  bucket_ = 0;
  fetched_ = 0;
  if (++table_ < parts_[part_].tables->table_count()) return;
  table_ = 0;
  ++part_;
}

// Has the entries of some buckets on their way together, with the lines behind that small values
// lie in: read one after the other, each would be waited for.
void Walk::fetch(const Bucket& chain) {
  for (const Bucket* b = &chain; b != nullptr; b = b->next()) {
    for (std::uint64_t used = b->used_slots(); used != 0; used &= used - 1) {
      const char* const entry = reinterpret_cast<const char*>(b->entry(Bucket::slot_of(used)));
      touch(entry);
      for (int line = 1; line < 4; ++line) prefetch_line(entry + 64 * line);
    }
  }
}

void Walk::step(std::uint32_t buckets, std::size_t& work, SnapshotGuard& guard) {
  CHECK(work > 0);
  Table& table = *next_table();
  const std::uint32_t end = std::min(bucket_ + buckets, table.bucket_count());
  for (; fetched_ < end; ++fetched_) fetch(table.bucket_head(fetched_));
  const std::lock_guard lock(lock_);
  for (; bucket_ < end; ++bucket_)
    if (!guard.save(table, bucket_, this, work)) return;
  if (bucket_ >= table.bucket_count()) go_to_next_table();
}

// Under lock_. False when `work` came to nothing first.
bool Walk::emit(const Table& table, std::uint32_t number, std::size_t& work) {
  const auto part = std::find_if(parts_.begin(), parts_.end(),
                                 [&](const Part& p) { return p.tables.get() == table.owner(); });
  if (part == parts_.end()) return true;  // a database that this walk does not cover
  if (!part->covers(part->tables->number_of(table))) return true;
  const bool goes_on = halt_.table == &table && halt_.bucket == number;
  Halt at = goes_on ? std::exchange(halt_, {}) : Halt{&table, number, 0};
  if (sink_ == nullptr) return true;
  if (emit_chain(part->database, table.bucket_head(number), at.entries, work)) return true;
  halt_ = at;
  return false;
}

// Those behind the first `through`, which it counts up.
bool Walk::emit_chain(unsigned database, const Bucket& chain, std::uint32_t& through,
                      std::size_t& work) {
  std::uint32_t number = 0;
  bool is_through = true;
  for (const Bucket* b = &chain; b != nullptr && is_through; b = b->next()) {
    for (std::uint64_t used = b->used_slots(); used != 0; used &= used - 1, ++number) {
      if (number < through) continue;
      is_through = work > 0 && sink_->on_entry(database, *b->entry(Bucket::slot_of(used)), work);
      if (!is_through) break;
    }
  }
  CHECK(number >= through);  // half-saved entries are not removed
  keys_done_ += number - through;
  through = number;
  return is_through;
}

}  // namespace banyan::store

#include "search/index/scan.h"

#include <fmt/core.h>

#include "base/amounts.h"
#include "base/yield_point.h"
#include "commands/cold_record.h"

namespace banyan::search {

void Scan::add(Index& index) {
  // Tables may have got keys since the pass found them empty.
  if (keys_seen_ == 0) rewind();
  (keys_seen_ == 0 ? passing_ : waiting_).push_back(&index);
  index.first_scanned_field = index.build->complete_fields;
}

void Scan::remove(Index& index) {
  index.first_scanned_field = Index::kNotScanned;
  for (std::vector<Index*>* const list : {&passing_, &waiting_, &ended_}) std::erase(*list, &index);
  if (passing_.empty()) end_pass();
}

void Scan::rewind() {
  lanes_.clear();
  next_table_ = 0;
}

void Scan::end_pass() {
  for (Index* const index : passing_) {
    index->first_scanned_field = Index::kNotScanned;
    if (index->has_failed()) {
      on_failures_emptied();
      continue;
    }
    index->build.reset();
    ended_.push_back(index);
  }
  passing_ = std::exchange(waiting_, {});
  rewind();
  keys_seen_ = 0;
  taken_ = left_ = 0;
}

unsigned Scan::busy_lane() const {
  const auto busy = std::ranges::find_if(lanes_, [](const auto& its) { return its && its->table; });
  return busy == lanes_.end() ? 0 : static_cast<unsigned>(busy - lanes_.begin());
}

// A table that gets its first key behind the scan needs no visit, because the key is reported.
std::optional<std::uint32_t> Scan::open(unsigned number) {
  while (is_running()) {
    lanes_.resize(std::max<std::size_t>(lanes_.size(), number + 1));
    std::shared_ptr<Lane>& lane = lanes_[number];
    if (lane == nullptr) lane = std::make_shared<Lane>(keyspace_.secret());
    if (lane->table) return lane->table;
    next_table_ = tables_.next_used(next_table_);
    if (next_table_ != tables_.table_count()) return lane->table = next_table_++;
    if (const auto& other = lanes_[busy_lane()]; other && other->table) break;
    end_pass();
  }
  return std::nullopt;
}

// Returns the stub itself if no index of the pass needs its value. While values can be on disk,
// queries lock the partitions that they read, so the table may be changed here.
const store::Entry& Scan::bring_back(std::uint32_t number, const store::Entry& stub,
                                     std::int64_t& work) const {
  constexpr std::int64_t kWorkOfRead = 5000;
  bool is_needed = false;
  prefixes_.for_each(stub.key(), [&](const Index& index) {
    is_needed |=
        index.first_scanned_field != Index::kNotScanned && index.extractor().has_type_of(stub);
  });
  auto& table = const_cast<store::Table&>(tables_.table(number));
  const store::Table::Slot slot =
      table.find(stub.key(), hash_bytes(stub.key(), keyspace_.secret()));
  if (!is_needed) return *slot.entry();
  work -= kWorkOfRead;
  values::EncodingLimits limits;
  limits.table_secret = keyspace_.secret();
  table.exchange(slot, commands::read_cold_value_now(stub, limits).release());
  return *slot.entry();
}

void Scan::advance(unsigned number, UnixMs now, std::int64_t& work,
                   std::unique_lock<std::shared_mutex>* lock) {
  constexpr std::int64_t kWorkOfVisit = 10;
  const std::shared_ptr<Lane> lane = lanes_[number];
  const std::uint32_t table = *lane->table;
  const Room before = find_room_();
  // The room does not show the excess, which the server does not count.
  const std::int64_t free = std::max(before.bytes, 0L) - excess_of_pass();
  left_ = taken_ == 0 ? free : std::max(left_, free);

  const auto enter = [&] {
    if (lock != nullptr) yield_point(), lock->lock();
    lane->updates.apply([](Update& update) {
      Index& index = *update.index;
      if (index.first_scanned_field != Index::kNotScanned && !index.has(update.key))
        index.update(update);
    });
  };
  std::uint64_t keys = 0;
  const auto visit = [&](const store::Entry& found) {
    ++keys;
    work -= kWorkOfVisit;
    const store::Entry& entry = found.is_cold() ? bring_back(table, found, work) : found;
    prefixes_.for_each(entry.key(), [&](Index& index) {
      --work;
      const std::size_t first = index.first_scanned_field;
      if (first == Index::kNotScanned || !index.extractor().has_type_of(entry)) return;
      const store::Key key{entry.key(), hash_bytes(entry.key(), keyspace_.secret()), table};
      work -= lane->updates.add_unchanged(index, key, entry, now, first);
      if (!lane->updates.is_full()) return;
      enter();
      if (lock != nullptr) lock->unlock();
    });
  };
  if (lock != nullptr) lock->unlock();
  do {
    work -= kWorkOfVisit;
    lane->cursor = tables_.table(table).scan(lane->cursor, visit);
  } while (lane->cursor != 0 && work > 0);
  enter();
  if (number >= lanes_.size() || lanes_[number] != lane) return;

  if (lane->cursor == 0) lane->table.reset();
  keys_seen_ += keys;
  const std::int64_t bytes = std::max(find_room_().thread_bytes - before.thread_bytes, 0L);
  left_ -= bytes;
  taken_ += bytes;
  if (left_ < -before.allowance) fail_largest();
  if (passing_.empty()) end_pass();
}

// The index asks for more room than this pass has taken, so that it is not built again and again
// with the same result.
void Scan::fail_largest() {
  const auto bytes_of = [](const Index* index) {
    return index->has_failed() ? -1 : index->figures().memory_bytes();
  };
  const auto largest = std::ranges::max_element(passing_, {}, bytes_of);
  Index& index = **largest;
  if (index.has_failed()) return;
  const auto bytes = static_cast<std::int64_t>(bytes_of(&index));
  const std::int64_t wanted = std::max(bytes, taken_) * 5 / 4 + (1 << 20);
  index.build->allows_queries = false;
  index.build->failure = {
      fmt::format("OOM The index '{}' does not fit into the memory of this server, which has "
                  "indexed {:.0f} % of the keys. It tries again when {} are free",
                  index.name().substr(0, 256), 100 * share_of(index), memory_text(wanted)),
      wanted};
  left_ += std::min(bytes, taken_);
  passing_.erase(largest);
  ended_.push_back(&index);
  if (index.usable_fields() == 0) {
    failed_bytes_ += bytes;
    index.first_scanned_field = Index::kNotScanned;
  } else {
    failed_bytes_ += std::min(bytes, taken_);
    index.limit_fields(index.usable_fields());
    waiting_.push_back(&index);
  }
}

double Scan::share_of(const Index& index) const {
  if (!index.build) return 1;
  if (index.build->failure || std::ranges::count(waiting_, &index) != 0) return 0;
  return std::min(0.99, static_cast<double>(keys_seen_) / static_cast<double>(tables_.size() + 1));
}

}  // namespace banyan::search

#include "search/index/scan.h"

#include <fmt/core.h>

#include "base/amounts.h"

namespace banyan::search {

void Scan::add(Index& index) {
  // Tables may have got keys since the pass found them empty.
  if (keys_seen_ == 0) table_ = 0, cursor_ = 0;
  (keys_seen_ == 0 ? passing_ : waiting_).push_back(&index);
}

void Scan::remove(const Index& index) {
  for (std::vector<Index*>* const list : {&passing_, &waiting_, &ended_}) std::erase(*list, &index);
  if (passing_.empty()) end_pass();
}

void Scan::end_pass() {
  for (Index* const index : passing_) {
    index->build.reset();
    ended_.push_back(index);
  }
  passing_ = std::exchange(waiting_, {});
  table_ = 0;
  cursor_ = keys_seen_ = 0;
  taken_ = left_ = 0;
}

// A table that gets its first key behind the scan needs no visit, because the key is reported.
void Scan::visit_bucket(UnixMs now, std::int64_t& work) {
  constexpr std::int64_t kWorkOfVisit = 10;
  work -= kWorkOfVisit;
  cursor_ = tables_.table(table_).scan(cursor_, [&](const store::Entry& entry) {
    ++keys_seen_;
    work -= kWorkOfVisit;
    prefixes_.for_each(entry.key(), [&](Index& index) {
      --work;
      if (!index.build || index.has_failed() || !index.has_type_of(entry)) return;
      const store::Key key{entry.key(), hash_bytes(entry.key(), keyspace_.secret()), table_};
      if (!index.has(key)) work -= index.refresh(key, entry, now);
    });
  });
  if (cursor_ == 0) table_ = tables_.next_used(table_ + 1);
}

void Scan::advance(UnixMs now, std::int64_t& work, const std::function<bool()>& goes_on) {
  while (work > 0 && !passing_.empty() && goes_on()) {
    const Room before = find_room_();
    do visit_bucket(now, work);
    while (table_ != tables_.table_count() && work > 0 && goes_on());
    pay(before, find_room_());
    if (table_ == tables_.table_count() || passing_.empty()) end_pass();
  }
}

void Scan::pay(const Room& before, const Room& after) {
  const std::int64_t bytes = std::max<std::int64_t>(after.thread_bytes - before.thread_bytes, 0);
  // The room does not show the excess, which the server does not count.
  const std::int64_t free = std::max(before.bytes, 0L) - excess_of_pass();
  left_ = taken_ == 0 ? free : std::max(left_, free);
  left_ -= bytes;
  taken_ += bytes;
  if (left_ < -after.allowance) fail_largest();
}

// Each further attempt needs more room than the previous one has had.
void Scan::fail_largest() {
  const auto bytes_of = [](const Index* index) { return index->figures().memory_bytes(); };
  const auto largest = std::ranges::max_element(passing_, {}, bytes_of);
  Index& index = **largest;
  const auto bytes = static_cast<std::int64_t>(bytes_of(&index));
  const std::int64_t wanted = std::max(bytes, taken_) * 5 / 4 + (1 << 20);
  index.build->allows_queries = false;
  index.build->failure = {
      fmt::format("OOM The index '{}' does not fit into the memory of this server, which has "
                  "indexed {:.0f} % of the keys. It tries again when {} are free",
                  index.name().substr(0, 256), 100 * share_of(index), memory_text(wanted)),
      wanted};
  left_ += std::min(bytes, taken_);
  if (index.usable_fields() == 0) failed_bytes_ += bytes;
  passing_.erase(largest);
  ended_.push_back(&index);
}

double Scan::share_of(const Index& index) const {
  if (!index.build) return 1;
  if (index.build->failure || std::ranges::count(waiting_, &index) != 0) return 0;
  return std::min(0.99, static_cast<double>(keys_seen_) / static_cast<double>(tables_.size() + 1));
}

}  // namespace banyan::search

#include "data/store/visible_keys.h"

namespace banyan::store {

template <class Figure>
std::uint64_t VisibleKeys::sum_of_hidden(const Figure& figure) const {
  std::uint64_t sum = 0;
  std::uint32_t used = 0;
  for (const TableRange& range : keyspace_.hidden_)
    for (used = tables_.next_used(std::max(used, range.first)); used <= range.last;
         used = tables_.next_used(used + 1))
      sum += figure(tables_.table(used));
  return sum;
}

std::uint64_t VisibleKeys::size() const {
  return tables_.size() - sum_of_hidden([](const Table& its) { return its.size(); });
}

std::uint64_t VisibleKeys::expiring_count() const {
  return tables_.expiring_count() -
         sum_of_hidden([](const Table& its) { return its.expiring_count(); });
}

std::uint64_t VisibleKeys::hashes_with_expiry() const {
  return tables_.hashes_with_expiry() -
         sum_of_hidden([](const Table& its) { return its.field_expiries().size(); });
}

const Table* VisibleKeys::table(std::uint32_t number) const {
  return keyspace_.next_visible(database_, number) == number ? &tables_.table(number) : nullptr;
}

const Table* VisibleKeys::next_expiring(std::uint32_t& from) const {
  while ((from = tables_.next_due(from, kNever)) < tables_.table_count())
    if (const Table* const found = table(from++)) return found;
  return nullptr;
}

void VisibleKeys::for_each(const Table::Visit& visit) const {
  for (std::uint32_t t = keyspace_.next_visible(database_, 0); t < tables_.table_count();
       t = keyspace_.next_visible(database_, t + 1)) {
    const Table& its = tables_.table(t);
    for (std::uint32_t n = 0; n < its.bucket_count(); ++n) its.visit_bucket(n, false, visit);
  }
}

// If the first choice is hidden, the second is among the visible keys, so all are equally likely.
const Entry* VisibleKeys::random_entry(Rng& rng) const {
  const std::uint32_t first = tables_.random_table(rng);
  if (first == tables_.table_count()) return nullptr;
  if (const Table* const its = table(first)) return its->random_entry(rng);
  const std::uint64_t count = size();
  if (count == 0) return nullptr;
  std::uint64_t index = rng.below(count);
  for (std::uint32_t t = keyspace_.next_visible(database_, 0); t < tables_.table_count();
       t = keyspace_.next_visible(database_, t + 1)) {
    const Table& its = tables_.table(t);
    if (index < its.size()) return its.random_entry(rng);
    index -= its.size();
  }
  return nullptr;
}

}  // namespace banyan::store

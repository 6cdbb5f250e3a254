#include "data/store/table_set.h"

#include <algorithm>
#include <bit>

#include "data/encodings/allocation_class.h"
#include "data/time_series/label_index.h"

namespace banyan::store {

namespace {

std::uint64_t keys_of(const Table& table, bool only_expiring) {
  return only_expiring ? table.expiring_count() : table.size();
}

}  // namespace

TableSet::Content::Content(std::uint32_t count, const TableSet& owner, const TableContext& context)
    : tables(std::make_unique<Table[]>(count)),
      used(std::make_unique<std::atomic<std::uint64_t>[]>((count + 63) / 64)),
      soonest(std::make_unique<std::atomic<UnixMs>[]>(count)),
      totals(count > context.partitions ? std::make_unique<Totals[]>(context.partitions) : nullptr),
      labels(std::make_unique<std::unique_ptr<time_series::LabelIndex>[]>(context.partitions)) {
  for (std::uint32_t i = 0; i < count; ++i) {
    tables[i].set_owner(owner, context);
    soonest[i].store(kNever, std::memory_order_relaxed);
  }
}

TableSet::Content::~Content() = default;

time_series::LabelIndex& TableSet::labels_of(const Table& table) const {
  auto& index = content()->labels[number_of(table) & (context_->partitions - 1)];
  if (index == nullptr) index = std::make_unique<time_series::LabelIndex>();
  return *index;
}

TableSet::TableSet(std::uint32_t tables, const TableContext& context)
    : count_(tables), context_(&context), tables_(context.empty_tables) {
  if (context.empty_tables == nullptr) open();
}

TableSet::~TableSet() { delete content(); }

// Several workers may come at once, for keys of different partitions: the first one's tables count.
void TableSet::open() {
  const Content* ours = new Content(count_, *this, *context_);
  const Content* theirs = nullptr;
  if (!content_.compare_exchange_strong(theirs, ours, std::memory_order_acq_rel)) {
    delete ours;
    ours = theirs;
  }
  tables_.store(ours->tables.get(), std::memory_order_release);
}

void TableSet::join(const TableContext& context) {
  CHECK(context.partitions == context_->partitions);
  context_ = &context;
  if (!is_open()) return tables_.store(context.empty_tables, std::memory_order_release);
  for (std::uint32_t i = 0; i < count_; ++i) table(i).join(context);
}

std::uint64_t TableSet::sum(std::atomic<std::uint64_t> Totals::* figure) const {
  std::uint64_t sum = 0;
  for (unsigned i = 0; i < context_->partitions; ++i)
    sum += (content()->totals[i].*figure).load(std::memory_order_relaxed);
  return sum;
}

std::uint64_t TableSet::size() const {
  if (!is_open()) return 0;
  if (content()->totals != nullptr) return sum(&Totals::keys);
  std::uint64_t sum = 0;
  for (std::uint32_t i = 0; i < count_; ++i) sum += table(i).size();
  return sum;
}

std::uint64_t TableSet::expiring_count() const {
  if (!is_open()) return 0;
  if (content()->totals != nullptr) return sum(&Totals::expiring);
  std::uint64_t sum = 0;
  for (std::uint32_t i = 0; i < count_; ++i) sum += table(i).expiring_count();
  return sum;
}

bool TableSet::has_expiring_fields() const {
  if (!is_open()) return false;
  for (std::uint32_t i = 0; i < count_; ++i)
    if (table(i).field_expiries().soonest() != kNever) return true;
  return false;
}

std::uint64_t TableSet::hashes_with_expiry() const {
  std::uint64_t count = 0;
  for (std::uint32_t i = next_used(0); i < count_; i = next_used(i + 1))
    count += table(i).field_expiries().size();
  return count;
}

std::size_t TableSet::overhead_bytes() const {
  if (!is_open()) return 0;
  if (content()->totals != nullptr) return sum(&Totals::bytes);
  std::size_t sum = 0;
  for (std::uint32_t i = 0; i < count_; ++i) sum += table(i).overhead_bytes();
  return sum;
}

std::size_t TableSet::estimated_bytes() const {
  constexpr std::size_t kEnough = 256;
  std::size_t keys = 0, bytes = 0;
  for (std::uint32_t t = next_used(0); t < count_ && keys < kEnough; t = next_used(t + 1)) {
    table(t).visit_bucket(0, false, [&](const Entry& entry) {
      ++keys;
      bytes += encodings::allocation_class(entry.memory_bytes(5));
    });
  }
  return overhead_bytes() + (keys == 0 ? 0 : bytes * size() / keys);
}

void TableSet::set_used(const Table& table, bool is_used) const {
  const std::uint32_t number = number_of(table);
  std::atomic<std::uint64_t>& word = content()->used[number / 64];
  const std::uint64_t bit = std::uint64_t{1} << (number % 64);
  is_used ? word.fetch_or(bit, std::memory_order_relaxed)
          : word.fetch_and(~bit, std::memory_order_relaxed);
}

std::uint32_t TableSet::next_used(std::uint32_t from) const {
  if (!is_open()) return count_;
  while (from < count_) {
    const std::uint64_t word = content()->used[from / 64].load(std::memory_order_relaxed);
    if (const std::uint64_t rest = word >> (from % 64); rest != 0)
      return from + static_cast<std::uint32_t>(std::countr_zero(rest));
    from = (from / 64 + 1) * 64;
  }
  return count_;
}

std::uint32_t TableSet::next_due(std::uint32_t from, UnixMs time) const {
  if (!is_open()) return count_;
  const Content& all = *content();
  while (from < count_) {
    // A node of a large cluster has keys in few of its 16384 tables, so empty ones are skipped.
    const std::uint32_t end = std::min(count_, (from | 63) + 1);
    if (all.used[from / 64].load(std::memory_order_relaxed) == 0) from = end;
    for (; from < end; ++from)
      if (all.soonest[from].load(std::memory_order_relaxed) < time) return from;
  }
  return count_;
}

std::uint64_t TableSet::keys_of_partition(unsigned partition, bool only_expiring) const {
  if (content()->totals == nullptr) return keys_of(table(partition), only_expiring);
  const Totals& totals = content()->totals[partition];
  return (only_expiring ? totals.expiring : totals.keys).load(std::memory_order_relaxed);
}

std::uint32_t TableSet::random_table(Rng& rng, bool only_expiring) const {
  const std::uint64_t all = only_expiring ? expiring_count() : size();
  if (all == 0) return count_;
  std::uint64_t index = rng.below(all);
  std::uint32_t found = count_;
  const unsigned partitions = context_->partitions;
  for (unsigned partition = 0; partition < partitions; ++partition) {
    const std::uint64_t keys = keys_of_partition(partition, only_expiring);
    if (index >= keys) {
      index -= keys;
      continue;
    }
    for (std::uint32_t number = partition; number < count_; number += partitions) {
      const std::uint64_t here = keys_of(table(number), only_expiring);
      if (here == 0) continue;
      found = number;
      if (index < here) return found;
      index -= here;
    }
  }
  return found != count_ ? found : next_used(0);  // keys went meanwhile
}

}  // namespace banyan::store

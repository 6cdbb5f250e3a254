#include "search/index/indexes.h"

#include <mutex>

namespace banyan::search {
namespace {

constexpr std::int64_t kWorkOfVisit = 10, kWorkOfIndexing = 200, kWorkOfIndexedByte = 10;

}  // namespace

Indexes::Indexes(const store::Keyspace& keyspace, const store::TableSet& tables,
                 std::atomic<bool>& has_work, std::shared_ptr<store::TransferMemory> passing)
    : keyspace_(keyspace),
      tables_(tables),
      has_work_(has_work),
      passing_(std::move(passing)),
      pending_(keyspace.partition_count()) {}

Index* Indexes::find(Bytes name) const {
  const Catalog::Named* const named = catalog_.find_index(name);
  return named == nullptr ? nullptr : by_name_.at(named->first).get();
}

std::vector<std::unique_ptr<Index>> Indexes::merge(const Catalog& change, const Merging& how) {
  settle(unsettled(), how.now);  // the captures fit only the present indexes
  std::vector<std::unique_ptr<Index>> gone;
  const Catalog later = change.later_than(catalog_);
  catalog_.merge(later);
  for (const auto& [name, entry] : later.entries()) {
    std::unique_ptr<Index>& index = by_name_[name];
    const Definition* const wanted = entry.definition.get();
    if (index != nullptr && wanted != nullptr && *wanted == index->definition()) continue;
    bool allows_queries = how.new_names.contains(name);
    if (index != nullptr && wanted != nullptr && wanted->extends(index->definition())) {
      allows_queries &= !index->scan || index->scan->allows_queries;
      index->extend(entry.definition);
      index->scan = {.allows_queries = allows_queries};
      continue;
    }
    if (index != nullptr) gone.push_back(std::move(index));
    if (wanted == nullptr) {
      by_name_.erase(name);
      continue;
    }
    index = std::make_unique<Index>(entry.definition, keyspace_.secret());
    // FT.ALTER always scans.
    if (!wanted->skips_scan || !how.may_skip_scan || entry.alterations != nullptr)
      index->scan = {.allows_queries = allows_queries};
    index->for_each_graph([&, &its_name = name](const Field& field, vectors::Graph& graph) {
      if (const auto saved = how.graphs ? how.graphs->find(its_name, field.name) : nullptr)
        graph.begin_loading(saved);
    });
  }
  all_.clear();
  with_graphs_.clear();
  for (const auto& [name, index] : by_name_) {
    all_.push_back(index.get());
    if (std::ranges::any_of(index->definition().fields, &Field::has_graph))
      with_graphs_.push_back(index.get());
  }
  count_passing();
  return gone;
}

void Indexes::count_passing() {
  std::size_t bytes = 0;
  for (Index* const index : with_graphs_)
    index->for_each_graph(
        [&](const Field&, vectors::Graph& graph) { bytes += graph.passing_bytes(); });
  passing_.set(bytes);
}

void Indexes::take_jobs(std::vector<vectors::Graph::Job>& jobs) {
  const std::lock_guard lock(mutex_);
  for (Index* const index : with_graphs_)
    index->for_each_graph([&](const Field&, vectors::Graph& graph) {
      if (!index->scan) graph.end_loading();
      if (vectors::Graph::Job job = graph.next_job()) jobs.push_back(std::move(job));
    });
  count_passing();
}

// Returns null if no index covers the entry. Otherwise the key has a record afterwards.
Indexes::Record* Indexes::find_record(std::uint32_t table, const store::Entry& entry,
                                      bool captures) {
  if (std::ranges::none_of(all_, [&](const Index* index) { return index->covers(entry); }))
    return nullptr;
  const Bytes key = entry.key();
  const std::uint64_t hash = hash_bytes(key, keyspace_.secret());
  Pending& pending = pending_of(table);
  if (const auto number = pending.numbers.find(hash, [&](std::uint32_t each) {
        return pending.key_of(pending.records[each]).text == key;
      }))
    return &pending.records[*number];
  if (pending.records.empty()) {
    const std::size_t partition = table % pending_.size();
    unsettled_[partition / 64].fetch_or(std::uint64_t{1} << partition % 64);
    if (!has_work_.load()) has_work_.store(true);
  }
  const std::size_t begin = pending.bytes.size();
  pending.bytes += key;
  for (const Index* const index : all_) {
    if (!captures || !index->definition().covers(key)) continue;
    const std::size_t at = pending.bytes.size();
    pack_fixed(pending.bytes, at);
    if (index->covers(entry)) index->capture(entry, pending.bytes);
    store_to(pending.bytes.data() + at, pending.bytes.size() - at - sizeof at);
  }
  pending.numbers.insert(hash, static_cast<std::uint32_t>(pending.records.size()));
  return &pending.records.emplace_back(
      Record{hash, begin, key.size(), pending.bytes.size() - begin, table});
}

void Indexes::on_insertion(std::uint32_t table, const store::Entry& entry) {
  (void)find_record(table, entry, false);
}

void Indexes::before_write(std::uint32_t table, const store::Entry& entry) {
  (void)find_record(table, entry, true);
}

// The key leaves the indexes at once, so its captures are not needed any more. Only the last record
// of a list can be removed. Any other one stays, and settling it finds the key gone or new.
void Indexes::before_removal(std::uint32_t table, const store::Entry& entry) {
  Record* const record = find_record(table, entry, true);
  if (record == nullptr) return;
  Pending& pending = pending_of(table);
  const std::lock_guard lock(mutex_);
  update(pending, *record, nullptr, 0);
  count_passing();
  const bool is_last = record == &pending.records.back();
  record->size = record->key_size;
  if (!is_last) return;
  pending.numbers.erase(record->hash, static_cast<std::uint32_t>(pending.records.size() - 1));
  pending.bytes.resize(record->begin);
  pending.records.pop_back();
}

void Indexes::update(const Pending& pending, const Record& record, const store::Entry* entry,
                     UnixMs now) {
  const store::Key key = pending.key_of(record);
  Bytes captures =
      Bytes(pending.bytes).substr(record.begin + record.key_size, record.size - record.key_size);
  for (Index* const index : all_) {
    if (!index->definition().covers(key.text)) continue;
    Bytes before;
    if (!captures.empty()) {
      before = captures.substr(sizeof(std::size_t), load<std::size_t>(captures.data()));
      captures.remove_prefix(sizeof(std::size_t) + before.size());
    }
    index->update(key, before, entry != nullptr && index->covers(*entry) ? entry : nullptr, now);
  }
}

store::LockSet Indexes::unsettled() const {
  store::LockSet partitions;
  for (unsigned word = 0; word < pending_.size() / 64; ++word)
    store::for_each_bit(unsettled_[word].load(),
                        [&](unsigned bit) { partitions.add(word * 64 + bit); });
  return partitions;
}

void Indexes::settle(const store::LockSet& partitions, UnixMs now) {
  if (partitions.empty()) return;
  const std::lock_guard lock(mutex_);
  settle_locked(partitions, now);
}

void Indexes::settle_locked(const store::LockSet& partitions, UnixMs now) {
  constexpr std::size_t kPrefetchedMax = 16, kBytesKept = 4096;
  // The documents of all keys are fetched together, so that the waits for memory overlap.
  for (int step = 0; step < 3 && all_.size() <= kPrefetchedMax; ++step)
    partitions.for_each([&](unsigned partition) {
      const std::span<const Record> records = pending_[partition].records;
      for (const Record& record : records.first(std::min(records.size(), kPrefetchedMax)))
        for (const Index* const index : all_) index->documents().prefetch(record.hash, step);
    });
  partitions.for_each([&](unsigned partition) {
    Pending& pending = pending_[partition];
    for (const Record& record : pending.records) {
      const store::Key key = pending.key_of(record);
      const store::Table::Slot slot = tables_.table(key.table).find(key.text, key.hash);
      update(pending, record, slot ? slot.entry() : nullptr, now);
    }
    pending.bytes.clear();
    pending.records.clear();
    pending.numbers.clear();
    if (pending.bytes.capacity() > kBytesKept) {
      std::string().swap(pending.bytes);
      pending.records = std::vector<Record>();
    }
  });
  for (unsigned word = 0; word < pending_.size() / 64; ++word)
    if (partitions.word(word) != 0) unsettled_[word].fetch_and(~partitions.word(word));
  count_passing();
}

std::optional<std::uint32_t> Indexes::table_to_scan() const {
  const std::shared_lock lock(mutex_);
  for (const Index* const index : all_)
    if (index->scan) return index->scan->table;
  return std::nullopt;
}

void Indexes::scan_table(std::uint32_t table, UnixMs now, std::int64_t& work) {
  const std::lock_guard lock(mutex_);
  settle_locked(store::LockSet(table % keyspace_.partition_count()), now);
  for (Index* const index : all_)
    while (work > 0 && index->scan && index->scan->table == table) scan_locked(*index, now, work);
}

// Visits one bucket. A table that gets its first key behind the scan needs no visit, because the
// key is reported.
void Indexes::scan_locked(Index& index, UnixMs now, std::int64_t& work) {
  Index::Scan& scan = *index.scan;
  work -= kWorkOfVisit;
  scan.cursor = tables_.table(scan.table).scan(scan.cursor, [&](const store::Entry& entry) {
    ++scan.keys_seen;
    work -= kWorkOfVisit;
    if (!index.covers(entry)) return;
    const store::Key key{entry.key(), hash_bytes(entry.key(), keyspace_.secret()), scan.table};
    if (index.has(key)) return;
    const std::size_t bytes = index.refresh(key, entry, now);
    work -= kWorkOfIndexing + kWorkOfIndexedByte * static_cast<std::int64_t>(bytes);
  });
  if (scan.cursor != 0) return;
  scan.table = tables_.next_used(scan.table + 1);
  if (scan.table == tables_.table_count()) index.scan.reset();
}

bool Indexes::prepare(Index& index, UnixMs now, std::int64_t& work, bool needs_scan) {
  const auto must_scan = [&] { return index.scan && (needs_scan || !index.scan->allows_queries); };
  if (const std::shared_lock lock(mutex_);
      unsettled().empty() && !must_scan() && index.first_due(now) == kNoDoc)
    return true;
  const std::lock_guard lock(mutex_);
  settle_locked(unsettled(), now);
  while (work > 0 && must_scan()) scan_locked(index, now, work);
  for (DocId doc = kNoDoc; work > 0 && (doc = index.first_due(now)) != kNoDoc;) {
    const store::Entry* const entry = entry_of(index.documents().at(doc).key());
    CHECK(entry != nullptr);
    const std::size_t bytes = index.refresh(keyspace_.key(entry->key()), *entry, now);
    work -= kWorkOfIndexing + kWorkOfIndexedByte * static_cast<std::int64_t>(bytes);
  }
  return !must_scan() && index.first_due(now) == kNoDoc;
}

const store::Entry* Indexes::entry_of(Bytes text) const {
  const store::Key key = keyspace_.key(text);
  const store::Table::Slot slot = tables_.table(key.table).find(key.text, key.hash);
  return slot ? slot.entry() : nullptr;
}

void Indexes::find_entries(std::span<const Bytes> texts, const store::Entry** entries) const {
  std::vector<store::Key> keys;
  keys.reserve(texts.size());
  for (const Bytes text : texts) {
    const store::Key& key = keys.emplace_back(keyspace_.key(text));
    tables_.table(key.table).prefetch_bucket(key.hash);
  }
  for (const store::Key& key : keys) (void)tables_.table(key.table).prefetch_entry(key.hash);
  for (const store::Key& key : keys) {
    const store::Table::Slot slot = tables_.table(key.table).find(key.text, key.hash);
    *entries++ = slot ? slot.entry() : nullptr;
  }
}

Figures Indexes::figures_of(const Index& index) const {
  const std::shared_lock lock(mutex_);
  Figures figures = index.figures();
  if (index.scan)
    figures.scanned_share = std::min(
        0.99, static_cast<double>(index.scan->keys_seen) / static_cast<double>(tables_.size() + 1));
  return figures;
}

}  // namespace banyan::search

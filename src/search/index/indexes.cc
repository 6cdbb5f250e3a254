#include "search/index/indexes.h"

#include <mutex>

#include "data/values/collection.h"

namespace banyan::search {

Indexes::Indexes(const store::Keyspace& keyspace, const store::TableSet& tables, Host host)
    : keyspace_(keyspace),
      tables_(tables),
      host_(std::move(host)),
      passing_(host_.passing),
      updates_(keyspace.secret()),
      scan_(keyspace, tables, prefixes_, host_.find_room),
      pending_(keyspace.partition_count()) {}

Index* Indexes::find(Bytes name) const {
  const Catalog::Named* const named = catalog_.find_index(name);
  return named == nullptr ? nullptr : by_name_.at(named->first).get();
}

bool Indexes::needs_value(const store::Entry& entry) const {
  bool is_covered = false;
  prefixes_.for_each(
      entry.key(), [&](const Index& index) { is_covered |= index.extractor().has_type_of(entry); });
  return is_covered;
}

// Returns null if no index covers the entry. Otherwise the key has a record afterwards. If it had
// one before, the queries that are reading rows have already saved its old one.
Indexes::Record* Indexes::find_record(std::uint32_t table, const store::Entry& entry,
                                      bool captures) {
  if (!needs_value(entry)) return nullptr;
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
    if (!host_.has_work.load()) host_.has_work.store(true);
  }
  const std::size_t begin = pending.bytes.size();
  pending.bytes += key;
  prefixes_.for_each(key, [&](Index& index) {
    const std::size_t at = pending.bytes.size();
    pack_fixed(pending.bytes, Capture{&index, 0});
    if (!captures || !index.extractor().has_type_of(entry)) return;
    index.extractor().capture(entry, pending.bytes);
    store_to(pending.bytes.data() + at,
             Capture{&index, pending.bytes.size() - at - sizeof(Capture)});
    if (!index.may_have_readers()) return;
    const std::shared_lock lock(mutex_);
    index.before_change({key, hash, table}, entry);
  });
  pending.numbers.insert(hash, static_cast<std::uint32_t>(pending.records.size()));
  return &pending.records.emplace_back(
      Record{hash, begin, key.size(), pending.bytes.size() - begin, table});
}

void Indexes::on_insertion(std::uint32_t table, const store::Entry& entry) {
  if (Record* const record = find_record(table, entry, false))
    record->birth = 1 + births_.fetch_add(1, std::memory_order_relaxed);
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
  apply_updates();
  count_passing();
  record->is_removed = true;
  if (record != &pending.records.back()) return;
  pending.numbers.erase(record->hash, static_cast<std::uint32_t>(pending.records.size() - 1));
  pending.bytes.resize(record->begin);
  pending.records.pop_back();
}

void Indexes::update(const Pending& pending, const Record& record, const store::Entry* entry,
                     UnixMs now) {
  const store::Key key = pending.key_of(record);
  Bytes captures =
      Bytes(pending.bytes).substr(record.begin + record.key_size, record.size - record.key_size);
  while (!captures.empty()) {
    const auto [index, size] = load<Capture>(captures.data());
    const Bytes before = captures.substr(sizeof(Capture), record.is_removed ? 0 : size);
    captures.remove_prefix(sizeof(Capture) + size);
    const bool is_covered = entry != nullptr && index->extractor().has_type_of(*entry);
    updates_.add(*index, key, before, is_covered ? entry : nullptr, now);
    if (updates_.is_full()) apply_updates();
  }
}

void Indexes::update(std::span<const Listed> records, UnixMs now) {
  std::array<const store::Entry*, kGroupSize> entries;
  for (const auto& [pending, record] : records) {
    (void)tables_.table(record->table).prefetch_entry(record->hash);
    prefetch_line(pending->bytes.data(), record->begin);
    prefetch_line(pending->bytes.data(), record->begin + record->size - 1);
  }
  for (std::size_t i = 0; i < records.size(); ++i) {
    const store::Key key = records[i].first->key_of(*records[i].second);
    const store::Table::Slot slot = tables_.table(key.table).find(key.text, key.hash);
    // A value on disk is of a type that no index covers.
    entries[i] = slot && !slot.entry()->is_cold() ? slot.entry() : nullptr;
    if (entries[i] != nullptr && !entries[i]->is_string())
      values::prefetch_contents(entries[i]->body());
  }
  for (std::size_t i = 0; i < records.size(); ++i)
    update(*records[i].first, *records[i].second, entries[i], now);
}

void Indexes::apply_updates() {
  updates_.apply([this](Update& update) {
    update.index->update(update);
    if (update.index->has_graphs()) note_graphs(*update.index);
  });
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
  constexpr std::size_t kBytesKept = 4096;
  // The keys are found in groups, so that the waits for memory overlap.
  std::array<Listed, kGroupSize> group;
  std::size_t size = 0;
  const auto add = [&](const Listed& listed) {
    tables_.table(listed.second->table).prefetch_bucket(listed.second->hash);
    group[size++] = listed;
    if (size == group.size()) update(std::span(group).first(std::exchange(size, 0)), now);
  };
  // New keys get their numbers in the order of their creation, which decides between equal scores.
  std::vector<Listed> born;
  partitions.for_each([&](unsigned partition) {
    for (const Record& record : pending_[partition].records)
      record.birth == 0 ? add({&pending_[partition], &record})
                        : born.push_back({&pending_[partition], &record});
  });
  std::ranges::sort(born, {}, [](const Listed& each) { return each.second->birth; });
  std::ranges::for_each(born, add);
  update(std::span(group).first(size), now);
  apply_updates();
  partitions.for_each([&](unsigned partition) {
    Pending& pending = pending_[partition];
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

bool Indexes::prepare(Index& index, UnixMs now, std::int64_t& work) {
  if (const std::shared_lock lock(mutex_); unsettled().empty() && index.first_due(now) == kNoDoc)
    return true;
  const std::lock_guard lock(mutex_);
  settle_locked(unsettled(), now);
  for (DocId doc = kNoDoc; work > 0 && (doc = index.first_due(now)) != kNoDoc;) {
    const store::Entry* const entry = entry_of(index.documents().at(doc).key());
    CHECK(entry != nullptr);
    work -= updates_.add_unchanged(index, keyspace_.key(entry->key()), *entry, now, SIZE_MAX);
    apply_updates();
  }
  return index.first_due(now) == kNoDoc;
}

// ---- Graphs.

void Indexes::note_graphs(Index& index) {
  if (!std::exchange(index.may_need_linking, true)) linking_.push_back(&index);
  passing_bytes_of_graphs_ -= std::exchange(index.passing_bytes, 0);
  index.for_each_graph(
      [&](const Field&, vectors::Graph& graph) { index.passing_bytes += graph.passing_bytes(); });
  passing_bytes_of_graphs_ += index.passing_bytes;
}

void Indexes::count_passing() { passing_.set(passing_bytes_of_graphs_ + scan_.excess_bytes()); }

// The previous jobs have ended, so a graph without a job has no work until its index changes.
void Indexes::take_jobs(std::vector<vectors::Graph::Job>& jobs) {
  const std::lock_guard lock(mutex_);
  std::erase_if(linking_, [&](Index* index) {
    const std::size_t before = jobs.size();
    index->for_each_graph([&](const Field&, vectors::Graph& graph) {
      if (!index->build) graph.end_loading();
      if (vectors::Graph::Job job = graph.next_job()) jobs.push_back(std::move(job));
    });
    note_graphs(*index);
    index->may_need_linking = jobs.size() != before || (index->build && !index->has_failed());
    return !index->may_need_linking;
  });
  count_passing();
}

// ---- Reading.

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
  figures.scanned_share = scan_.share_of(index);
  return figures;
}

void Indexes::for_each(const std::function<void(const Index&, const Figures&)>& visit) const {
  for (const auto& [name, index] : by_name_) visit(*index, figures_of(*index));
}

}  // namespace banyan::search

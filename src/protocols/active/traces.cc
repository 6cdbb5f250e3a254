#include "protocols/active/traces.h"

#include "data/store/keyspace.h"

namespace banyan::active {

namespace {

constexpr std::size_t kDeletionsMin = 256;
constexpr unsigned kDatabaseBits = 16;
// The first number of a record holds its kind in the low bits, and these flags above them.
constexpr std::uint64_t kKindBits = 7, kHasKey = 8, kHasCell = 16, kIsEarlier = 64;

std::uint64_t cell_hash(Bytes name) { return name.empty() ? 0 : name_hash(name); }

std::uint64_t owner_of(Bytes site, unsigned database) {
  return name_hash(site) << kDatabaseBits | database;
}

}  // namespace

// ---- Records.

void Traces::SlotTraces::add(const Record& record) {
  const std::pair source(record.dot.writer, record.owner);
  const auto number =
      static_cast<std::size_t>(std::ranges::find(sources, source) - sources.begin());
  if (number == sources.size()) sources.push_back(source);
  const bool has_key = std::exchange(last_key, record.key) != record.key;
  const bool is_earlier = record.dot.time < since;
  if (has_key && record.kind > Kind::remove_key) ++keys;
  if (records.capacity() < records.size() + 64) {
    std::string larger;  // reserve() on `records` would double its capacity
    larger.reserve(records.size() * 9 / 8 + 64);
    records.swap(larger += records);
  }
  Packer out{std::move(records)};
  out.number(static_cast<std::uint64_t>(record.kind) | (has_key ? kHasKey : 0) |
             (record.cell != 0 ? kHasCell : 0) | (is_earlier ? kIsEarlier : 0));
  out.number(number);
  out.number(record.dot.time - (is_earlier ? 0 : since));
  out.number(record.dot.position);
  if (has_key) out.hash(record.key);
  if (record.cell != 0) out.hash(record.cell);
  if (record.kind >= Kind::sum) out.text("0");
  records = std::move(out.bytes);
}

std::size_t Traces::SlotTraces::memory_bytes() const {
  return sizeof(*this) + 48 +
         (sources.capacity() * sizeof(sources[0]) + records.capacity()) * 9 / 8;
}

Traces::Keys Traces::read(const SlotTraces& traces) {
  Keys keys;
  Record record;
  for (Unpacker in(traces.records); !in.is_at_end() && !traces.sources.empty();) {
    const std::uint64_t head = in.number();
    record.kind = static_cast<Kind>(head & kKindBits);
    std::tie(record.dot.writer, record.owner) =
        traces.sources[in.number(traces.sources.size() - 1)];
    record.dot.time = in.number() + ((head & kIsEarlier) != 0 ? 0 : traces.since);
    record.dot.position = in.number();
    if ((head & kHasKey) != 0) record.key = in.hash();
    record.cell = (head & kHasCell) != 0 ? in.hash() : 0;
    if (record.kind >= Kind::sum) (void)in.text();
    if (in.is_good()) apply(record, keys);
  }
  return keys;
}

void Traces::apply(const Record& record, Keys& keys) {
  const std::uint64_t name = record.key + record.dot.writer;
  if (record.kind == Kind::remove_key && record.cell != 0) return void(keys.erase(name));
  if (record.kind == Kind::flush) {
    const unsigned ignored = record.cell == 0 ? kDatabaseBits : 0;
    std::erase_if(keys, [&](const auto& key) {
      return key.second.last.owner >> ignored == record.owner >> ignored;
    });
    return;
  }
  KeyTraces& key = keys[name];
  if (record.dot >= key.last.dot) key.last = record;
  if (record.kind == Kind::remove) key.cells.erase(record.cell);
  if (record.kind == Kind::replace || record.kind == Kind::remove_key) key.cells.clear();
  if (record.kind == Kind::replace || record.kind == Kind::put)
    key.cells[record.cell] = {record.dot, {}};
  if (record.kind >= Kind::sum) key.cells[record.cell].change = record.dot;
}

Traces::SlotTraces Traces::compacted(const SlotTraces& traces) {
  SlotTraces fewer{.since = traces.since};
  Keys keys = read(traces);
  std::vector<Record> deletions;
  std::erase_if(keys, [&](const auto& key) {
    return key.second.last.kind == Kind::remove_key && (deletions.push_back(key.second.last), true);
  });
  std::ranges::sort(deletions, std::greater(), &Record::dot);
  deletions.resize(std::min(deletions.size(), kDeletionsMin + keys.size()));
  for (const Record& deletion : deletions) fewer.add(deletion);
  for (const auto& [name, key] : keys) {
    const Record& last = key.last;
    for (const auto& [cell, trace] : key.cells) {
      if (trace.put.time != 0) fewer.add({Kind::put, last.owner, trace.put, last.key, cell});
      if (trace.change.time != 0)
        fewer.add({Kind::change, last.owner, trace.change, last.key, cell});
    }
    if (last.dot.time != 0 && (last.kind < Kind::replace || key.cells.size() > 1))
      fewer.add({Kind::touch, last.owner, last.dot, last.key});
  }
  fewer.compacted_size = fewer.records.size();
  return fewer;
}

// ---- Writes.

void Traces::add(const Section& section, const Progress& known) {
  asked_.clear();
  const Cover cover = section.cover().value_or(Cover());
  const Slots obsolete = cover.has_whole_keys ? section.obsolete_in(known) : Slots();
  Edit last;
  for (const Write& write : Writes(section)) {
    const Record record{.owner = owner_of(section.site, write.database),
                        .dot = write.first_dot(section),
                        .cell = write.name == short_name("flushdb") ? 1U : 0U};
    const auto counts = [&](Slot slot) {
      return section.had->at(slot) != nullptr &&
             !(known.at(slot) && known.at(slot)->has(record.dot)) &&
             (write.origin.writer != 0 || obsolete.at(slot) == nullptr);
    };
    for (auto slot = slots_.begin(); write.is_flush() && slot != slots_.end(); ++slot)
      if (counts(slot->first)) add(record, slot->first);
    if (write.is_function() && !section.had->empty())
      add({.action = Edit::Action::deadline, .key = library_in(write.words)},
          {.owner = owner_of(section.site, kLibraries), .dot = record.dot},
          section.had->spans()[0].first);
    if (write.is_derived()) continue;
    for (const std::size_t i : write.key_words())
      if (const Slot slot = store::slot_of(write.words[i]); counts(slot)) {
        Edit edit = read_edit(write, i);
        // The deletion of an empty key is of the same kind as the write that has emptied it. If
        // there is none, it only says that the key is missing.
        if (edit.is_emptied) edit.is_expiry = last.is_expiry;
        if (!edit.is_emptied || last.key == edit.key) add(edit, record, slot);
        last = std::move(edit);
      }
  }
}

void Traces::add(const Edit& edit, Record record, Slot slot) {
  if (edit.action == Edit::Action::none) return;
  const auto [traces, is_new] = slots_.try_emplace(slot, SlotTraces{.since = record.dot.time});
  if (is_new) bytes_ += traces->second.memory_bytes();
  record.key = name_hash(edit.key, record.owner);
  record.kind = edit.action == Edit::Action::remove_key ? Kind::remove_key
                : edit.action == Edit::Action::deadline || edit.type == Type::stream ? Kind::touch
                : edit.action == Edit::Action::remove                                ? Kind::remove
                : edit.action == Edit::Action::change                                ? Kind::change
                : edit.replaces                                                      ? Kind::replace
                                                                                     : Kind::put;
  if (edit.begins_key && !edit.removes_key())
    add({Kind::put, record.owner, record.dot, record.key, cell_hash(kBeginning)}, slot);
  record.cell = edit.is_expiry ? 1 : 0;
  if (record.kind <= Kind::touch) return add(record, slot);
  if (edit.is_expiry) record.dot = {.writer = record.dot.writer};  // it only erases a trace
  for (const Edit::Cell& cell : edit.cells) {
    record.cell = cell_hash(cell.name);
    add(record, slot);
  }
}

void Traces::add(const Record& record, Slot slot) {
  constexpr std::size_t kGrowthMin = 128;
  SlotTraces& traces = slots_.at(slot);
  bytes_ -= traces.memory_bytes();
  traces.add(record);
  if (traces.records.size() > traces.compacted_size * 3 / 2 + kGrowthMin)
    traces = compacted(traces);
  bytes_ += traces.memory_bytes();
}

// ---- Slots.

void Traces::merge(Traces other) {
  slots_.merge(other.slots_);
  bytes_ += other.bytes_;
}

void Traces::erase(const Slots& slots) {
  asked_.clear();
  for (const Slots::Span& span : slots.spans())
    for (auto slot = slots_.lower_bound(span.first);
         slot != slots_.end() && slot->first <= span.last; slot = slots_.erase(slot))
      bytes_ -= slot->second.memory_bytes();
}

Traces Traces::only(const Slots& slots) const {
  Traces some;
  for (const Slots::Span& span : slots.spans())
    some.slots_.insert(slots_.lower_bound(span.first), slots_.upper_bound(span.last));
  for (const auto& [slot, traces] : some.slots_) some.bytes_ += traces.memory_bytes();
  return some;
}

std::size_t Traces::keys() const {
  std::size_t count = 0;
  for (const auto& [slot, traces] : slots_) count += traces.keys;
  return count;
}

void Traces::pack(Packer& out, const Slots& slots) const {
  for (const auto& [slot, traces] : slots_) {
    if (slots.at(slot) == nullptr) continue;
    out.add(slot + 1, traces.since, traces.last_key, traces.keys, traces.sources.size());
    for (const auto& [writer, owner] : traces.sources) {
      out.hash(writer);
      out.hash(owner);
    }
    out.text(traces.records);
  }
  out.number(0);
}

Traces Traces::unpack(Unpacker& in) {
  Traces all;
  while (const auto slot = static_cast<Slot>(in.number(kClusterSlots))) {
    SlotTraces traces{
        .since = in.number(UINT64_MAX / 2), .last_key = in.number(), .keys = in.count()};
    for (std::size_t left = in.count(); left > 0 && in.is_good(); --left)
      traces.sources.push_back({in.hash(), in.hash()});
    traces.records = in.text();
    traces.compacted_size = traces.records.size();
    const auto [added, is_new] = all.slots_.emplace(slot - 1, std::move(traces));
    is_new ? void(all.bytes_ += added->second.memory_bytes()) : in.spoil();
  }
  return all;
}

Traces::Times Traces::find(const Progress& known, Slot slot, unsigned database, Bytes key,
                           Bytes cell) const {
  Times times;
  const auto traces = slots_.find(slot);
  if (traces == slots_.end()) return times;
  const auto [keys, is_new] = asked_.try_emplace(slot);
  if (is_new) keys->second = read(traces->second);
  const auto raise = [&](Time& time, const Dot& dot) {
    if (!known.at(slot)->has(dot)) time = std::max(time, dot.time);
  };
  for (const auto& [writer, owner] : traces->second.sources) {
    if (static_cast<std::uint16_t>(owner) != database) continue;
    if (const auto old = keys->second.find(name_hash(key, owner, false) + writer);
        old != keys->second.end())
      for (Time* const time : {&times.key, &times.change}) raise(*time, old->second.last.dot);
    const auto found = keys->second.find(name_hash(key, owner) + writer);
    if (found == keys->second.end()) continue;
    const Record& last = found->second.last;
    raise(times.key, last.dot);
    if (last.kind == Kind::remove_key && !known.at(slot)->has(last.dot)) times.is_deleted = true;
    const auto trace = found->second.cells.find(cell_hash(cell));
    if (trace == found->second.cells.end()) continue;
    raise(times.put, trace->second.put);
    raise(times.change, trace->second.change);
  }
  return times;
}

}  // namespace banyan::active

#include "protocols/active/traces.h"

#include "base/extended.h"
#include "base/hash.h"
#include "base/number.h"
#include "data/store/keyspace.h"

namespace banyan::active {

namespace {

constexpr Time kEarlyTime = 10'000 * kTimePerMs;
constexpr unsigned kDatabaseBits = 16;
// The first number of a record holds its kind in the low bits, and these flags above them.
constexpr std::uint64_t kKindBits = 7, kHasKey = 8, kHasCell = 16, kIsReal = 32, kIsEarlier = 64;

// This hash is the same in all sites.
std::uint64_t trace_hash(Bytes text, std::uint64_t seed = 0) {
  return hash_bytes(text, {0x9E3779B97F4A7C15 ^ seed, 0xD1B54A32D192ED03});
}

std::uint64_t cell_hash(Bytes name) { return name.empty() ? 0 : trace_hash(name); }

std::uint64_t owner_of(Bytes site, unsigned database) {
  return trace_hash(site) << kDatabaseBits | database;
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
             (record.cell != 0 ? kHasCell : 0) | (record.is_real ? kIsReal : 0) |
             (is_earlier ? kIsEarlier : 0));
  out.number(number);
  out.number(record.dot.time - (is_earlier ? 0 : since));
  out.number(record.dot.position);
  if (has_key) out.hash(record.key);
  if (record.cell != 0) out.hash(record.cell);
  if (record.kind >= Kind::early_sum) out.text(format_long_double(record.amount));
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
    record.is_real = (head & kIsReal) != 0;
    std::tie(record.dot.writer, record.owner) =
        traces.sources[in.number(traces.sources.size() - 1)];
    record.dot.time = in.number() + ((head & kIsEarlier) != 0 ? 0 : traces.since);
    record.dot.position = in.number();
    if ((head & kHasKey) != 0) record.key = in.hash();
    record.cell = (head & kHasCell) != 0 ? in.hash() : 0;
    if (record.kind >= Kind::early_sum) record.amount = parse_long_double(in.text()).value_or(0);
    if (in.is_good()) apply(record, keys);
  }
  return keys;
}

void Traces::apply(const Record& record, Keys& keys) {
  if (record.kind == Kind::remove_key) return void(keys.erase(record.key));
  if (record.kind == Kind::flush) {
    const unsigned ignored = record.cell == 0 ? kDatabaseBits : 0;
    std::erase_if(keys, [&](const auto& key) {
      return key.second.owner >> ignored == record.owner >> ignored;
    });
    return;
  }
  KeyTraces& key = keys[record.key];
  key.owner = record.owner;
  key.last = record.dot;
  if (record.kind == Kind::remove) key.cells.erase(record.cell);
  if (record.kind == Kind::replace) key.cells.clear();
  if (record.kind < Kind::replace) return;
  Trace& trace = key.cells[record.cell];
  if (record.kind <= Kind::put) trace = {.last{}, .put = record.dot, .early{}};
  trace.last = record.dot;
  trace.is_real = trace.is_real || record.is_real;
  if (record.kind == Kind::early_sum) trace.early.emplace_back(record.dot, record.amount);
  if (record.kind == Kind::sum) trace.sum = add_extended(trace.sum, record.amount);
  trace.has_sum = trace.has_sum || record.kind == Kind::sum;
}

Traces::SlotTraces Traces::compacted(const SlotTraces& traces) {
  SlotTraces fewer{.since = traces.since};
  for (const auto& [hash, key] : read(traces)) {
    Dot last;
    for (const auto& [cell, trace] : key.cells) {
      if (trace.put.time != 0) fewer.add({Kind::put, key.owner, trace.put, hash, cell});
      for (const auto& [dot, amount] : trace.early)
        fewer.add({Kind::early_sum, key.owner, dot, hash, cell, amount, trace.is_real});
      if (trace.has_sum)
        fewer.add({Kind::sum, key.owner, trace.last, hash, cell, trace.sum, trace.is_real});
      last = trace.last;
    }
    if (last != key.last) fewer.add({Kind::touch, key.owner, key.last, hash});
  }
  fewer.compacted_size = fewer.records.size();
  return fewer;
}

// ---- Writes.

void Traces::add(const Section& section, const Progress& known) {
  asked_.clear();
  Writes writes(section);
  while (const Write* const write = writes.next()) {
    const Record record{.owner = owner_of(section.site, write->database),
                        .dot = {section.time, section.writer, write->position},
                        .cell = write->name == short_name("flushdb") ? 1U : 0U};
    const auto counts = [&](Slot slot) {
      return section.had->at(slot) != nullptr &&
             !(known.at(slot) && known.at(slot)->has(record.dot));
    };
    for (auto slot = slots_.begin(); write->is_flush() && slot != slots_.end(); ++slot)
      if (counts(slot->first)) add(record, slot->first);
    const Write::Keys keys = write->is_message() ? Write::Keys() : write->keys();
    for (std::size_t i = keys.first; i != 0 && i < write->words.size(); i += keys.step)
      if (const Slot slot = store::slot_of(write->words[i]); counts(slot))
        add(read_edit(*write, i), record, slot);
  }
}

void Traces::add(const Edit& edit, Record record, Slot slot) {
  if (edit.action == Edit::Action::none || edit.action == Edit::Action::repair) return;
  const auto [traces, is_new] = slots_.try_emplace(slot, SlotTraces{.since = record.dot.time});
  if (is_new) bytes_ += traces->second.memory_bytes();
  record.key = trace_hash(edit.key, record.owner);
  const bool adds = edit.action == Edit::Action::change &&
                    (edit.change == Change::sum || edit.change == Change::real_sum);
  const bool is_early = record.dot.time <= traces->second.since + kEarlyTime;
  record.kind = edit.action == Edit::Action::remove_key ? Kind::remove_key
                : edit.action == Edit::Action::deadline || edit.type == Type::stream ? Kind::touch
                : edit.action == Edit::Action::remove                                ? Kind::remove
                : edit.replaces                                                      ? Kind::replace
                : !adds                                                              ? Kind::put
                : is_early ? Kind::early_sum
                           : Kind::sum;
  record.amount = edit.amount;
  record.is_real = adds && edit.change == Change::real_sum;
  if (record.kind <= Kind::touch) return add(record, slot);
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
    for (const std::uint64_t number : {std::uint64_t{slot + 1}, traces.since, traces.last_key,
                                       traces.keys, traces.sources.size()})
      out.number(number);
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
  while (const auto slot = static_cast<Slot>(in.number(kSlots))) {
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

// ---- Queries.

const Traces::KeyTraces* Traces::find(const Question& question, Bytes site) const {
  const auto slot = slots_.find(store::slot_of(question.key));
  if (slot == slots_.end()) return nullptr;
  const auto [keys, is_new] = asked_.try_emplace(slot->first);
  if (is_new) keys->second = read(slot->second);
  const auto key = keys->second.find(trace_hash(question.key, owner_of(site, question.database)));
  return key != keys->second.end() && !question.known.has(key->second.last) ? &key->second
                                                                            : nullptr;
}

bool Traces::has_key(const Question& question) const {
  return std::ranges::any_of(question.sites, [&](Bytes site) { return find(question, site); });
}

Traces::Changes Traces::of_cell(const Question& question, Bytes cell) const {
  Changes changes;
  for (const std::string& site : question.sites) {
    const KeyTraces* const key = find(question, site);
    if (key == nullptr) continue;
    const auto found = key->cells.find(cell_hash(cell));
    if (found == key->cells.end() || question.known.has(found->second.last)) continue;
    const Trace& trace = found->second;
    changes.is_real = changes.is_real || trace.is_real;
    if (!question.known.has(trace.put)) changes.put = std::max(changes.put, trace.put.time);
    if (trace.has_sum) changes.sum = add_extended(changes.sum.value_or(0), trace.sum);
    for (const auto& [dot, amount] : trace.early)
      if (!question.known.has(dot)) changes.sum = add_extended(changes.sum.value_or(0), amount);
  }
  return changes;
}

}  // namespace banyan::active

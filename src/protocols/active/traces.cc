#include "protocols/active/traces.h"

#include "base/hash.h"
#include "base/number.h"
#include "data/store/keyspace.h"

namespace banyan::active {

namespace {

constexpr Time kEarlyTime = 10'000 * kTimePerMs;
constexpr unsigned kDatabaseBits = 16;
// As allocated, with the nodes of their containers.
constexpr std::ptrdiff_t kKeyTraceBytes = 144, kCellTraceBytes = 160, kEarlyTraceBytes = 48;

// The same on all sites.
std::uint64_t trace_hash(Bytes text, std::uint64_t seed = 0) {
  return hash_bytes(text, {0x9E3779B97F4A7C15 ^ seed, 0xD1B54A32D192ED03});
}

std::uint64_t owner_of(Bytes site, unsigned database) {
  return trace_hash(site) << kDatabaseBits | database;
}

}  // namespace

void Traces::add(const Section& section, const Progress& known) {
  Writes writes(section);
  while (const Write* const write = writes.next()) {
    const Dot dot{section.time, section.writer, write->position};
    const std::uint64_t owner = owner_of(section.site, write->database);
    const auto counts = [&](Slot slot) {
      return section.had->at(slot) != nullptr && !(known.at(slot) && known.at(slot)->has(dot));
    };
    const unsigned ignored = write->name == short_name("flushall") ? kDatabaseBits : 0;
    for (auto slot = slots_.begin(); write->is_flush() && slot != slots_.end(); ++slot)
      if (counts(slot->first))
        std::erase_if(slot->second.keys, [&](const auto& key) {
          const bool goes = key.second.owner >> ignored == owner >> ignored;
          if (goes) bytes_ -= key.second.bytes;
          return goes;
        });
    const Write::Keys keys = write->is_message() ? Write::Keys() : write->keys();
    for (std::size_t i = keys.first; i != 0 && i < write->words.size(); i += keys.step)
      if (const Slot slot = store::slot_of(write->words[i]); counts(slot))
        add(read_edit(*write, i), dot, slot, owner);
  }
}

void Traces::add(const Edit& edit, const Dot& dot, Slot slot, std::uint64_t owner) {
  if (edit.action == Edit::Action::none || edit.action == Edit::Action::repair) return;
  SlotTraces& traces = slots_[slot];
  if (traces.since == 0) traces.since = dot.time;
  const std::uint64_t hash = trace_hash(edit.key, owner);
  if (edit.removes_key())
    if (const auto removed = traces.keys.extract(hash)) bytes_ -= removed.mapped().bytes;
  if (edit.action == Edit::Action::remove_key) return;
  KeyTraces& key = traces.keys[hash];
  if (key.bytes == 0) count(key, kKeyTraceBytes);
  key.owner = owner;
  key.last = dot;
  if (edit.action == Edit::Action::deadline || edit.type == Type::stream) return;
  for (const Edit::Cell& cell : edit.cells) {
    const auto [at, is_new] = key.cells.try_emplace(trace_hash(cell.name));
    Trace& trace = at->second;
    if (!is_new) count(key, -bytes_of(trace));
    if (edit.action == Edit::Action::remove) {
      key.cells.erase(at);
      continue;
    }
    const bool adds = edit.action == Edit::Action::change &&
                      (edit.change == Change::sum || edit.change == Change::real_sum);
    if (!adds) trace = {.last = dot, .put = dot, .early = {}};
    trace.last = dot;
    trace.is_real = trace.is_real || (adds && edit.change == Change::real_sum);
    if (adds && dot.time <= traces.since + kEarlyTime) {
      trace.early.emplace_back(dot, edit.amount);
    } else if (adds) {
      trace.sum += edit.amount;
      trace.has_sum = true;
    }
    count(key, bytes_of(trace));
  }
}

std::ptrdiff_t Traces::bytes_of(const Trace& trace) {
  return kCellTraceBytes + static_cast<std::ptrdiff_t>(trace.early.capacity()) * kEarlyTraceBytes;
}

void Traces::count(KeyTraces& key, std::ptrdiff_t bytes) {
  key.bytes += static_cast<std::size_t>(bytes);
  bytes_ += static_cast<std::size_t>(bytes);
}

void Traces::merge(Traces other) {
  slots_.merge(other.slots_);
  bytes_ += other.bytes_;
}

void Traces::erase(const Slots& slots) {
  for (const Slots::Span& span : slots.spans())
    for (auto slot = slots_.lower_bound(span.first);
         slot != slots_.end() && slot->first <= span.last; slot = slots_.erase(slot))
      for (const auto& [hash, key] : slot->second.keys) bytes_ -= key.bytes;
}

Traces Traces::only(const Slots& slots) const {
  Traces some;
  for (const Slots::Span& span : slots.spans())
    some.slots_.insert(slots_.lower_bound(span.first), slots_.upper_bound(span.last));
  for (const auto& [slot, traces] : some.slots_)
    for (const auto& [hash, key] : traces.keys) some.bytes_ += key.bytes;
  return some;
}

std::size_t Traces::keys() const {
  std::size_t count = 0;
  for (const auto& [slot, traces] : slots_) count += traces.keys.size();
  return count;
}

const Traces::KeyTraces* Traces::find(const Question& question, Bytes site) const {
  const auto slot = slots_.find(store::slot_of(question.key));
  if (slot == slots_.end()) return nullptr;
  const auto key =
      slot->second.keys.find(trace_hash(question.key, owner_of(site, question.database)));
  return key != slot->second.keys.end() && !question.known.has(key->second.last) ? &key->second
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
    const auto found = key->cells.find(trace_hash(cell));
    if (found == key->cells.end() || question.known.has(found->second.last)) continue;
    const Trace& trace = found->second;
    changes.is_real = changes.is_real || trace.is_real;
    if (!question.known.has(trace.put)) changes.put = std::max(changes.put, trace.put.time);
    if (trace.has_sum) changes.sum = changes.sum.value_or(0) + trace.sum;
    for (const auto& [dot, amount] : trace.early)
      if (!question.known.has(dot)) changes.sum = changes.sum.value_or(0) + amount;
  }
  return changes;
}

void Traces::pack(Packer& out, const Slots& slots) const {
  for (const auto& [slot, traces] : slots_) {
    if (slots.at(slot) == nullptr) continue;
    out.number(slot + 1);
    out.number(traces.since);
    out.number(traces.keys.size());
    for (const auto& [hash, key] : traces.keys) {
      out.number(hash);
      out.number(key.owner);
      key.last.pack(out);
      out.number(key.cells.size());
      for (const auto& [name, trace] : key.cells) {
        out.number(name);
        trace.last.pack(out);
        trace.put.pack(out);
        out.text(trace.has_sum ? format_long_double(trace.sum) : "");
        out.number(trace.is_real ? 1 : 0);
        out.number(trace.early.size());
        for (const auto& [dot, amount] : trace.early) {
          dot.pack(out);
          out.text(format_long_double(amount));
        }
      }
    }
  }
  out.number(0);
}

Traces Traces::unpack(Unpacker& in) {
  Traces all;
  while (const auto slot = static_cast<Slot>(in.number(kSlots))) {
    SlotTraces& traces = all.slots_[slot - 1];
    traces.since = in.number(UINT64_MAX / 2);
    for (std::size_t keys = in.count(); keys > 0 && in.is_good(); --keys) {
      KeyTraces& key = traces.keys[in.number()];
      all.count(key, kKeyTraceBytes);
      key.owner = in.number();
      key.last = Dot::unpack(in);
      for (std::size_t cells = in.count(); cells > 0 && in.is_good(); --cells) {
        Trace& trace = key.cells[in.number()];
        trace.last = Dot::unpack(in);
        trace.put = Dot::unpack(in);
        const auto sum = parse_long_double(in.text());
        trace.has_sum = sum.has_value();
        trace.sum = sum.value_or(0);
        trace.is_real = in.number(1) != 0;
        for (std::size_t early = in.count(); early > 0 && in.is_good(); --early) {
          const Dot dot = Dot::unpack(in);
          trace.early.emplace_back(dot, parse_long_double(in.text()).value_or(0));
        }
        all.count(key, bytes_of(trace));
      }
    }
  }
  return all;
}

}  // namespace banyan::active

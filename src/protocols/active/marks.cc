#include "protocols/active/marks.h"

#include "base/hash.h"
#include "base/number.h"
#include "data/store/keyspace.h"

namespace banyan::active {

namespace {

constexpr Time kEarlyTime = 10'000 * kTimePerMs;
constexpr unsigned kDatabaseBits = 16;

// The same on all sites.
std::uint64_t mark_hash(Bytes text, std::uint64_t seed = 0) {
  return hash_bytes(text, {0x9E3779B97F4A7C15 ^ seed, 0xD1B54A32D192ED03});
}

std::uint64_t owner_of(Bytes site, unsigned database) {
  return mark_hash(site) << kDatabaseBits | database;
}

}  // namespace

void Marks::add(const Section& section, const Progress& known) {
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
          return key.second.owner >> ignored == owner >> ignored;
        });
    const Write::Keys keys = write->is_message() ? Write::Keys() : write->keys();
    for (std::size_t i = keys.first; i != 0 && i < write->words.size(); i += keys.step)
      if (const Slot slot = store::slot_of(write->words[i]); counts(slot))
        add(read_edit(*write, i), dot, slot, owner);
  }
}

void Marks::add(const Edit& edit, const Dot& dot, Slot slot, std::uint64_t owner) {
  if (edit.action == Edit::Action::none || edit.action == Edit::Action::repair) return;
  SlotMarks& marks = slots_[slot];
  if (marks.since == 0) marks.since = dot.time;
  const std::uint64_t hash = mark_hash(edit.key, owner);
  if (edit.removes_key()) marks.keys.erase(hash);
  if (edit.action == Edit::Action::remove_key) return;
  KeyMarks& key = marks.keys[hash];
  key.owner = owner;
  key.last = dot;
  if (edit.action == Edit::Action::deadline || edit.type == Type::stream) return;
  for (const Edit::Cell& cell : edit.cells) {
    if (edit.action == Edit::Action::remove) {
      key.cells.erase(mark_hash(cell.name));
      continue;
    }
    Mark& mark = key.cells[mark_hash(cell.name)];
    const bool adds = edit.action == Edit::Action::change &&
                      (edit.change == Change::sum || edit.change == Change::real_sum);
    if (!adds) mark = {.last = dot, .put = dot, .early = {}};
    mark.last = dot;
    mark.is_real = mark.is_real || (adds && edit.change == Change::real_sum);
    if (adds && dot.time <= marks.since + kEarlyTime) {
      mark.early.emplace_back(dot, edit.amount);
    } else if (adds) {
      mark.sum += edit.amount;
      mark.has_sum = true;
    }
  }
}

void Marks::erase(const Slots& slots) {
  for (const Slots::Span& span : slots.spans())
    slots_.erase(slots_.lower_bound(span.first), slots_.upper_bound(span.last));
}

Marks Marks::only(const Slots& slots) const {
  Marks some;
  for (const Slots::Span& span : slots.spans())
    some.slots_.insert(slots_.lower_bound(span.first), slots_.upper_bound(span.last));
  return some;
}

std::size_t Marks::keys() const {
  std::size_t count = 0;
  for (const auto& [slot, marks] : slots_) count += marks.keys.size();
  return count;
}

const Marks::KeyMarks* Marks::find(const Question& question, Bytes site) const {
  const auto slot = slots_.find(store::slot_of(question.key));
  if (slot == slots_.end()) return nullptr;
  const auto key = slot->second.keys.find(mark_hash(question.key, owner_of(site, question.database)));
  return key != slot->second.keys.end() && !question.known.has(key->second.last) ? &key->second
                                                                                 : nullptr;
}

bool Marks::has_key(const Question& question) const {
  return std::ranges::any_of(question.sites, [&](Bytes site) { return find(question, site); });
}

Marks::Changes Marks::of_cell(const Question& question, Bytes cell) const {
  Changes changes;
  for (const std::string& site : question.sites) {
    const KeyMarks* const key = find(question, site);
    if (key == nullptr) continue;
    const auto found = key->cells.find(mark_hash(cell));
    if (found == key->cells.end() || question.known.has(found->second.last)) continue;
    const Mark& mark = found->second;
    changes.is_real = changes.is_real || mark.is_real;
    if (!question.known.has(mark.put)) changes.put = std::max(changes.put, mark.put.time);
    if (mark.has_sum) changes.sum = changes.sum.value_or(0) + mark.sum;
    for (const auto& [dot, amount] : mark.early)
      if (!question.known.has(dot)) changes.sum = changes.sum.value_or(0) + amount;
  }
  return changes;
}

void Marks::pack(Packer& out, const Slots& slots) const {
  for (const auto& [slot, marks] : slots_) {
    if (slots.at(slot) == nullptr) continue;
    out.number(slot + 1);
    out.number(marks.since);
    out.number(marks.keys.size());
    for (const auto& [hash, key] : marks.keys) {
      out.number(hash);
      out.number(key.owner);
      key.last.pack(out);
      out.number(key.cells.size());
      for (const auto& [name, mark] : key.cells) {
        out.number(name);
        mark.last.pack(out);
        mark.put.pack(out);
        out.text(mark.has_sum ? format_long_double(mark.sum) : "");
        out.number(mark.is_real ? 1 : 0);
        out.number(mark.early.size());
        for (const auto& [dot, amount] : mark.early) {
          dot.pack(out);
          out.text(format_long_double(amount));
        }
      }
    }
  }
  out.number(0);
}

Marks Marks::unpack(Unpacker& in) {
  Marks all;
  while (const auto slot = static_cast<Slot>(in.number(kSlots))) {
    SlotMarks& marks = all.slots_[slot - 1];
    marks.since = in.number(UINT64_MAX / 2);
    for (std::size_t keys = in.count(); keys > 0 && in.is_good(); --keys) {
      KeyMarks& key = marks.keys[in.number()];
      key.owner = in.number();
      key.last = Dot::unpack(in);
      for (std::size_t cells = in.count(); cells > 0 && in.is_good(); --cells) {
        Mark& mark = key.cells[in.number()];
        mark.last = Dot::unpack(in);
        mark.put = Dot::unpack(in);
        const auto sum = parse_long_double(in.text());
        mark.has_sum = sum.has_value();
        mark.sum = sum.value_or(0);
        mark.is_real = in.number(1) != 0;
        for (std::size_t early = in.count(); early > 0 && in.is_good(); --early) {
          const Dot dot = Dot::unpack(in);
          mark.early.emplace_back(dot, parse_long_double(in.text()).value_or(0));
        }
      }
    }
  }
  return all;
}

}  // namespace banyan::active

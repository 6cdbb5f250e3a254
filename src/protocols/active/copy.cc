#include "protocols/active/copy.h"

#include <unordered_map>

#include "base/number.h"
#include "data/persist/value_commands.h"
#include "protocols/active/removals.h"
#include "resp/request_writer.h"

namespace banyan::active {

namespace {

// The content of a key, parsed from the commands that create it.
struct Content {
  explicit Content(Bytes commands) {
    Writes writes(commands, 0, 0);
    while (const Write* const write = writes.next()) {
      const Edit edit = read_edit(*write, write->keys().first);
      if (!type && edit.is_addition) type = edit.type;
      if (edit.deadline) deadline = *edit.deadline;
      if (edit.action == Edit::Action::list)
        elements.insert(elements.end(), write->words.begin() + 2, write->words.end());
      if (edit.change == Change::field_deadline) field_deadlines[edit.cells[0].name] = write->raw;
      if (edit.action == Edit::Action::put)
        for (const Edit::Cell& cell : edit.cells) cells[cell.name] = cell.value;
      else if (edit.action == Edit::Action::group && write->name != short_name("xsetid") &&
               write->name != short_name("xadd"))
        groups += write->raw;
    }
  }
  const Bytes* find(Bytes name) const {
    const auto cell = cells.find(name);
    return cell != cells.end() ? &cell->second : nullptr;
  }

  std::optional<Type> type;
  UnixMs deadline = kNoExpiry;
  std::map<Bytes, Bytes> cells, field_deadlines;
  std::vector<Bytes> elements;
  std::string groups;
};

// One side of a copy, with those of its changes that the other side has not seen.
struct Side {
  Traces traces;
  std::span<const std::string> sites;
  const Progress& other_has;
  // The writes that are at rest on this side, in the slots where the other side lacks some of them.
  // They have left no traces, so any value may be new to the other side, unless that side removed
  // it later than all of those writes.
  Progress untraced{};
  Removals other_removals{};

  Traces::Question question(const KeyName& name) const {
    return {sites, *other_has.at(store::slot_of(name.second)), name.first, name.second};
  }
  // Returns the latest time of a write without a trace, or 0 if the other side lacks no such write.
  Time untraced_until(const KeyName& name) const {
    const Seen* const rested = untraced.at(store::slot_of(name.second));
    return rested != nullptr ? rested->latest() : 0;
  }
  bool is_untraced(const KeyName& name, std::optional<Bytes> cell = std::nullopt) const {
    return untraced_until(name) > other_removals.time_of(name, cell);
  }
  bool has_changed(const KeyName& name) const {
    return is_untraced(name) || traces.has_key(question(name));
  }
  Traces::Changes changes(const KeyName& name, Bytes cell) const {
    Traces::Changes found = traces.of_cell(question(name), cell);
    if (is_untraced(name, cell) && found.put == 0) found.put = 1;
    return found;
  }
};

// Builds the commands that turn the other site's value of a key into the merged value.
class Rewrite {
 public:
  Rewrite(const KeyName& name, const Side& ours, const Side& theirs, Data& data)
      : name_(name), key_(name.second), ours_(ours), theirs_(theirs), data_(data) {}

  std::string of(const store::Entry* entry, Bytes their_commands) {
    if (entry != nullptr && !ours_.has_changed(name_)) return "";
    const bool is_only_ours = !their_commands.empty() && !theirs_.has_changed(name_);
    std::string our_commands;
    if (entry != nullptr) persist::append_as_commands(our_commands, *entry);
    const Content ours(our_commands), theirs(their_commands);
    if (!ours.type && !theirs.type) return "";
    const Type type = theirs.type ? *theirs.type : *ours.type;
    const bool has_cells = type != Type::list && type != Type::stream;
    // A value with cells is written cell by cell, because the other site may remove some cells
    // before it receives this write.
    if (is_only_ours && (!has_cells || ours.type != type)) return whole_commands(key_, entry);
    if (ours.type.value_or(type) != type) {
      report_conflict(Conflict::Kind::type, {});
      return *ours.type > type ? whole_commands(key_, entry) : "";
    }
    if (!has_cells && !theirs.type) return whole_commands(key_, entry);
    if (type == Type::list) add_elements(ours, theirs);
    if (type == Type::stream) add_entries(ours, theirs);
    if (has_cells) merge_cells(type, ours, theirs);
    const bool persists =
        (ours.type && ours.deadline == kNoExpiry) || (theirs.type && theirs.deadline == kNoExpiry);
    const UnixMs deadline = is_only_ours ? ours.deadline
                            : persists   ? kNoExpiry
                                         : std::max(ours.deadline, theirs.deadline);
    if (deadline == kNoExpiry && theirs.deadline != kNoExpiry) add({"PERSIST", key_});
    if (deadline != kNoExpiry && (deadline != theirs.deadline || !commands_.empty()))
      add({"PEXPIREAT", key_, std::to_string(deadline)});
    return commands_;
  }

 private:
  void add(const Command& words) { resp::append_command(commands_, words); }
  void report_conflict(Conflict::Kind kind, const Edit::Cell& cell) {
    data_.on_conflict({.kind = kind,
                       .database = name_.first,
                       .key = name_.second,
                       .cell = std::string(cell.name),
                       .lost = std::string(cell.value.substr(0, Conflict::kLostBytesMax))});
  }

  void merge_cells(Type type, const Content& ours, const Content& theirs) {
    for (const auto& [name, value] : ours.cells)
      if (merge_cell(type, name, &value, theirs.find(name)) && ours.field_deadlines.contains(name))
        commands_ += ours.field_deadlines.at(name);
    for (const auto& [name, value] : theirs.cells)
      if (ours.find(name) == nullptr) merge_cell(type, name, nullptr, &value);
  }

  // Chooses one side's value, and adds the other side's increments to it. Returns true if it chose
  // ours.
  bool merge_cell(Type type, Bytes name, const Bytes* our_value, const Bytes* their_value) {
    const Traces::Changes ours = our_value ? ours_.changes(name_, name) : Traces::Changes();
    const Traces::Changes theirs = their_value ? theirs_.changes(name_, name) : Traces::Changes();
    const bool was_removed =
        our_value == nullptr || (ours.sum && parse_long_double(*our_value) == ours.sum);
    const bool takes_ours = ours.put != 0 || theirs.put != 0 ? ours.put > theirs.put : was_removed;
    if (ours.put > 1 && theirs.put > 1 && *our_value != *their_value)
      report_conflict(Conflict::Kind::value, {name, takes_ours ? *their_value : *our_value});
    if (ours.put > 1 && theirs.put == 1 && ours.put < theirs_.untraced_until(name_) &&
        *our_value != *their_value)
      report_conflict(Conflict::Kind::uncertain, {name, *their_value});
    if (our_value == nullptr && theirs.put == 1 && theirs_.other_removals.time_of(name_, name) != 0)
      report_conflict(Conflict::Kind::uncertain, {name});
    if (takes_ours && our_value == nullptr) {
      add(remove_command(type, key_, name));
    } else if (takes_ours) {
      add(type == Type::string ? Command{"SET", key_, *our_value}
                               : put_command(type, key_, {name, *our_value}));
    }
    add_sum(type, name, takes_ours ? theirs : ours);
    return takes_ours;
  }

  void add_sum(Type type, Bytes name, const Traces::Changes& changes) {
    if (changes.sum)
      add(add_command(type, key_, {name, format_long_double(*changes.sum)}, changes.is_real));
  }

  void add_elements(const Content& ours, const Content& theirs) {
    std::multiset<Bytes> present(theirs.elements.begin(), theirs.elements.end());
    for (const Bytes element : ours.elements)
      if (present.extract(element).empty()) add({"RPUSH", key_, element});
  }

  void add_entries(const Content& ours, const Content& theirs) {
    std::map<values::StreamId, Bytes> entries;
    for (const Content* const side : {&theirs, &ours})
      for (const auto& [id, command] : side->cells) entries.emplace(stream_id_in(id), command);
    if (entries.size() == theirs.cells.size()) return;
    add({"DEL", key_});
    for (const auto& [id, command] : entries) commands_ += command;
    commands_ += theirs.groups;
    commands_ += ours.groups;
  }

  const KeyName& name_;
  const Bytes key_;
  const Side &ours_, &theirs_;
  Data& data_;
  std::string commands_;
};

// Equal values have the same digest, whatever the order of their members in a hash table.
std::uint64_t key_digest(unsigned database, const store::Entry& entry, Bytes commands,
                         const HashSecret& secret) {
  const HashSecret keyed{hash_bytes(entry.key(), {secret.a + database, secret.b}), secret.b};
  if (type_of(entry) > Type::sorted_set) return hash_bytes(commands, keyed);
  std::uint64_t sum = 0;
  Writes writes(commands, 0, 0);
  while (const Write* const write = writes.next()) {
    const Edit edit = read_edit(*write, 1);
    if (edit.action != Edit::Action::put) sum += hash_bytes(write->raw, keyed);
    for (std::size_t i = 0; edit.action == Edit::Action::put && i < edit.cells.size(); ++i)
      sum += hash_bytes(edit.cells[i].value,
                        {hash_bytes(edit.cells[i].name, keyed) + write->name, secret.b});
  }
  return sum;
}

// Calls visit(database, entry, its commands) for the keys of the first slots. It stops after about
// `bytes` bytes, or in front of a large slot. Returns the slots that it has visited.
template <class Visit>
Slots visit_first_slots(const Slots& slots, std::size_t bytes, Data& data, const Visit& visit) {
  Slots taken;
  std::string commands;
  std::size_t done = 0;
  for (const Slots::Span& span : slots.spans())
    for (Slot slot = span.first; slot <= span.last && done < bytes; ++slot) {
      if (!taken.empty() && is_large(slot, data)) return taken;
      taken.append({slot, slot});
      for (unsigned database = 0; database < data.keyspace().database_count(); ++database) {
        if (data.keyspace().database(database).size() == 0) continue;
        data.for_each(database, Slots::of(slot, slot), [&](const store::Entry& entry) {
          commands.clear();
          persist::append_as_commands(commands, entry);
          done += commands.size();
          visit(database, entry, commands);
        });
      }
    }
  return taken;
}

// Stores the keys of a copy, and returns the commands that this site has to write again.
Merge::Answers take_keys(Copy& copy, const Side& ours, const Side& theirs, Block& out) {
  Data& data = out.data();
  Merge::Answers rewrites;
  std::string text;
  for (auto& [name, copied] : copy.keys) {
    const auto& [database, key] = name;
    const store::Entry* const entry = data.find(database, key);
    if (entry != nullptr ? ours.has_changed(name)
                         : !theirs.is_untraced(name) || theirs.other_removals.mentions(name)) {
      text.clear();
      if (copied.large != nullptr) persist::append_as_commands(text, *copied.large);
      std::string rewrite =
          Rewrite(name, ours, theirs, data).of(entry, text.empty() ? copied.commands : text);
      if (!rewrite.empty()) rewrites.emplace_back(database, std::move(rewrite));
    }
    if (entry != nullptr && copied.large == nullptr && !is_large(*entry)) {
      text.clear();
      persist::append_as_commands(text, *entry);
      if (text == copied.commands) continue;
    }
    if (entry != nullptr) out.run(database, {is_large(*entry) ? "UNLINK" : "DEL", key});
    if (copied.large == nullptr) {
      out.run_all(database, copied.commands);
    } else {
      data.insert(database, std::move(copied.large));
      out.add(database, copied.commands, database);
    }
  }
  return rewrites;
}

// One step can turn about this much into commands in 30 ms.
constexpr std::size_t kLargeBytes = 6 * 1024 * 1024, kLargeSlotKeys = 30'000;
// Elements that are sampled to estimate the size of a collection.
constexpr std::size_t kLargeSamples = 16;

}  // namespace

bool is_large(const store::Entry& entry) {
  return !entry.is_string() && entry.memory_bytes(kLargeSamples) > kLargeBytes;
}

bool is_large(Slot slot, Data& data) {
  std::size_t keys = 0, bytes = 0;
  for (unsigned database = 0; database < data.keyspace().database_count(); ++database) {
    const store::TableSet& tables = data.keyspace().database(database);
    if (tables.size() == 0) continue;
    keys += tables.table(slot).size();
    if (keys > kLargeSlotKeys) return true;
    data.for_each(database, Slots::of(slot, slot),
                  [&](const store::Entry& entry) { bytes += entry.memory_bytes(kLargeSamples); });
  }
  return bytes > kLargeBytes;
}

Offer Offer::of(const Slots& slots, std::size_t bytes, Data& data) {
  if (!slots.empty() && is_large(slots.spans()[0].first, data)) bytes = 0;
  const HashSecret& own = data.keyspace().secret();
  const HashSecret secret{hash_bytes("offer", own), hash_bytes("of keys", own)};
  Offer offer;
  Packer head, digests;
  visit_first_slots(slots, bytes, data, [&](unsigned database, const auto& entry, Bytes commands) {
    digests.number(key_digest(database, entry, commands, secret));
    offer.keys.emplace_back(KeyName(database, entry.key()), commands);
  }).pack(head);
  head.number(secret.a);
  head.number(secret.b);
  offer.digests = head.bytes + digests.bytes;
  return offer;
}

std::string make_copy(const Site& site, const Slots& slots, Bytes digests, std::size_t bytes,
                      Data& data) {
  Unpacker in(digests);
  const Slots offered = slots.only(Progress::unpack(in));
  const HashSecret secret{in.number(), in.number()};
  // The number of each digest, starting at 1.
  std::unordered_map<std::uint64_t, std::size_t> numbers;
  for (std::size_t number = 1; !in.is_at_end(); ++number) numbers.emplace(in.number(), number);
  Packer keys;
  const auto add = [&](unsigned database, const store::Entry& entry, Bytes commands) {
    const auto same = numbers.empty() ? numbers.end()
                                      : numbers.find(key_digest(database, entry, commands, secret));
    keys.number(same != numbers.end() ? same->second : 0);
    if (same != numbers.end()) return;
    keys.number(database);
    keys.text(entry.key());
    keys.text(commands);
  };
  Packer out;
  out.text(site.pack(visit_first_slots(offered.empty() ? slots : offered, bytes, data, add)));
  return out.bytes += keys.bytes;
}

Copy read_copy(Bytes bytes, const Offer& offer) {
  Unpacker in(bytes);
  Copy copy;
  copy.state = in.text();
  while (!in.is_at_end()) {
    if (const std::size_t number = in.number(offer.keys.size())) {
      copy.keys[offer.keys[number - 1].first].commands = offer.keys[number - 1].second;
      continue;
    }
    const auto database = static_cast<unsigned>(in.number(UINT16_MAX));
    const KeyName name(database, in.text());
    copy.keys[name].commands = in.text();
  }
  if (!in.is_good()) copy.state = {};
  return copy;
}

Slots take_copy(Site& site, Copy& copy, const Slots& wanted, std::span<const std::string> sites,
                Data& data) {
  Unpacker state_in(copy.state);
  std::optional<SlotState> state = SlotState::unpack(state_in);
  if (!state || !state->slots.without(wanted).empty() || state->has.slots() != state->slots ||
      !state->slots.without(site.has()).empty())
    return {};
  for (const auto& [name, copied] : copy.keys)
    if (name.first >= data.keyspace().database_count() ||
        state->slots.at(store::slot_of(name.second)) == nullptr)
      return {};
  const Slots& slots = state->slots;
  const Progress has = site.has().only(slots);
  Side ours{site.traces().only(slots), {&site.name(), 1}, state->has};
  Side theirs{std::move(state->traces), sites, has, state->rested.only(has.lacking(state->rested))};
  // A removal of ours counts against a key of the other site only in the slots where that site has
  // all that is at rest here. Elsewhere the two sites began with different data, and we may have
  // removed another key of the same name.
  const Progress related =
      state->has.only(theirs.untraced).without(state->has.lacking(site.rested()));
  for (auto number = site.journal().first(); number < site.journal().end(); ++number) {
    const Section section = site.journal().at(number);
    if (section.site != site.name() || section.lacking_in(state->has).only(slots).empty()) continue;
    ours.traces.add(section.narrowed(slots), state->has);
    if (!related.empty()) theirs.other_removals.add(section, related);
  }
  for (const Section& section : state->sections) theirs.traces.add(section, has);
  for (unsigned database = 0; database < data.keyspace().database_count(); ++database)
    data.for_each(database, slots, [&](const store::Entry& entry) {
      copy.keys.try_emplace(KeyName(database, entry.key()));
    });

  Block out(data);
  out.note(0, Note::replaced, copy.state);
  out.run_own(take_keys(copy, ours, theirs, out));
  out.commit();
  for (const Bytes library : copy.functions) out.run(0, {"FUNCTION", "LOAD", library});
  out.commit();
  return slots;
}

}  // namespace banyan::active

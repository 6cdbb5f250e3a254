#include "protocols/active/copies/copy.h"

#include "base/check.h"
#include "data/persist/value_commands.h"
#include "protocols/active/copies/replay.h"

namespace banyan::active {

namespace {

// Elements that are sampled to estimate the size of a collection.
constexpr std::size_t kLargeSamples = 16;
constexpr std::size_t kBytesPerWrite = 64;  // a typical size

void take_keys(Copy& copy, Block& out) {
  Data& data = out.data();
  std::string text;
  for (auto& [name, copied] : copy.keys) {
    const auto& [database, key] = name;
    const store::Entry* const entry = data.find(database, key);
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
}

void take_libraries(std::span<const Bytes> texts, Block& out) {
  for (const auto& [name, text] : out.data().libraries())
    if (std::ranges::count(texts, text) == 0) out.run(0, {"FUNCTION", "DELETE", name});
  for (const Bytes text : texts) out.run(0, {"FUNCTION", "LOAD", text});
}

// Merges the sections that fit the copied state, and returns what the site then has. The site
// itself learns of this from the log, as its replicas do.
Progress merge_again(const Site& site, Bytes packed, const SlotState& state, Block& out,
                     Merge::Answers& answers) {
  // A section fits only if its author had seen all that is trimmed, and then we have that too.
  if (state.slots.without(site.has().lacking(state.trimmed)).empty()) return state.has;
  // Only a replay can bring back what a shared expiry has removed from the copy.
  for (const Section& section : state.sections)
    for (const Write& write : section.is_in(site.has()) ? Writes("") : Writes(section))
      if (write.note && !write.is_local() && read_edit(write, write.keys().first).expired_at)
        return state.has;
  Site copied(site.name(), out.data().keyspace().secret());
  copied.postponed = &answers;
  Unpacker in(packed);
  copied.replace(*SlotState::unpack(in));
  const Journal& journal = site.journal();
  for (auto number = journal.first(); number < journal.end(); journal.sections().pass(number++)) {
    const Section section = journal.at(number);
    const Slots lacking = section.lacking_in(state.has).only(state.slots);
    if (lacking.empty() || !copied.has().has(section.needed().only(lacking))) continue;
    while (copied.take(section, lacking, out) == Site::TakeResult::busy) {
    }
  }
  copied.finish(out);
  return copied.has();
}

// Returns the preparation of the copy, or null if the copy cannot be read or has other slots.
Copy::Preparation* preparation_of(const Site& site, Copy& copy, Data& data) {
  if (copy.preparation != nullptr &&
      copy.preparation->forgets == site.journal().sections().forgets())
    return copy.preparation.get();
  copy.preparation.reset();
  Unpacker in(copy.state);
  std::optional<SlotState> state = SlotState::unpack(in);
  if (!state || state->slots.empty() || state->has.slots() != state->slots ||
      !state->slots.without(site.own_slots()).empty())
    return nullptr;
  for (const auto& [name, copied] : copy.keys)
    if (name.first >= data.keyspace().database_count() ||
        state->slots.at(store::slot_of(name.second)) == nullptr)
      return nullptr;
  LackedWrites ours(state->has, site.trimmed().only(state->slots));
  Traces theirs = state->traces;
  copy.preparation = std::make_unique<Copy::Preparation>(
      *std::move(state), site.journal().sections().forgets(), std::move(ours), std::move(theirs));
  return copy.preparation.get();
}

bool needs_replay(const Site& site, const SlotState& state) {
  return !site.journal().empty() || !state.has.has(site.has().only(state.slots));
}

// Returns false if `work` has run out.
bool trace_theirs(const Site& site, Copy::Preparation& prepared, std::size_t& work) {
  const Progress has = site.has().only(prepared.state.slots);
  for (; prepared.traced < prepared.state.sections.size(); ++prepared.traced) {
    if (work == 0) return false;
    const Section& section = prepared.state.sections[prepared.traced];
    prepared.theirs.add(section, has);
    work -= std::min(work, section.memory_bytes() / kBytesPerWrite);
  }
  return true;
}

// Makes the copy list the keys of both sites. Those that only we have get no commands.
void add_our_keys(Copy& copy, const Slots& slots, Data& data) {
  std::erase_if(copy.keys, [&](const auto& each) {
    return each.second.commands.empty() &&
           data.find(each.first.first, each.first.second) == nullptr;
  });
  for (unsigned database = 0; database < data.keyspace().database_count(); ++database)
    data.for_each(database, slots, [&](const store::Entry& entry) {
      copy.keys.try_emplace(KeyName(database, entry.key()));
    });
}

bool read_key(const Site& site, Copy::Preparation& prepared, const KeyName& name,
              std::size_t& work) {
  const auto& [database, key] = name;
  const bool has_rivals =
      site.journal().has_writes(database, key) &&
      prepared.theirs.find(site.has(), store::slot_of(key), database, key).key != 0;
  return prepared.ours.read(site.journal(), name, has_rivals, work);
}

// Continues the present round. Returns false if `work` has run out.
bool read_round(const Site& site, Copy& copy, std::size_t& work) {
  Copy::Preparation& prepared = *copy.preparation;
  for (auto each = copy.keys.lower_bound(*prepared.next); each != copy.keys.end(); ++each)
    if (!read_key(site, prepared, each->first, work)) return prepared.next = each->first, false;
  prepared.next.reset();
  return true;
}

}  // namespace

bool is_large(const store::Entry& entry) {
  return !entry.is_string() && entry.memory_bytes(kLargeSamples) > kLargeBytes;
}

std::pair<Slots, std::size_t> first_slots(const Slots& slots, std::size_t bytes,
                                          std::size_t bytes_per_slot, Data& data) {
  constexpr std::size_t kLargeSlotKeys = 30'000;
  Slots taken;
  std::size_t size = 0;
  for (const Slots::Span& span : slots.spans())
    for (Slot slot = span.first; slot <= span.last && size < bytes; ++slot) {
      taken.append({slot, slot});
      size += bytes_per_slot;
      for (unsigned database = 0; database < data.keyspace().database_count(); ++database) {
        const store::TableSet& tables = data.keyspace().database(database);
        if (tables.size() == 0 || tables.table(slot).size() == 0) continue;
        if (tables.table(slot).size() > kLargeSlotKeys) return {taken, SIZE_MAX};
        data.for_each(database, Slots::of(slot, slot), [&](const store::Entry& entry) {
          size += entry.memory_bytes(kLargeSamples);
        });
      }
    }
  return {taken, size};
}

// A replay has at most as many writes as the journal has for its slots. Once they are folded, it
// also has about as many as the slots have cells, so the better of these two estimates counts.
Slots next_piece(const Site& site, const Slots& slots, std::size_t journal_bytes, Data& data) {
  constexpr std::size_t kJournalBytes = 256 * 1024, kKeyBytes = 64 * 1024;
  if (journal_bytes <= kJournalBytes) return slots;
  std::size_t own = 0;
  for (const Slots::Span& span : site.own_slots().spans()) own += span.last - span.first + 1;
  Slots piece = first_slots(slots, kKeyBytes, 0, data).first;
  std::size_t left = own * kJournalBytes / journal_bytes;
  for (auto span = slots.spans().begin(); span != slots.spans().end() && left > 0; ++span) {
    const auto count = static_cast<Slot>(std::min<std::size_t>(left, span->last - span->first + 1));
    piece.add(Slots::of(span->first, span->first + count - 1));
    left -= count;
  }
  return piece;
}

// The 0 that begins each key has no meaning, but the protocol expects it.
std::string make_copy(Bytes state, const Slots& slots, Data& data) {
  Packer out;
  out.text(state);
  std::string commands;
  for (unsigned database = 0; database < data.keyspace().database_count(); ++database)
    data.for_each(database, slots, [&](const store::Entry& entry) {
      commands.clear();
      persist::append_as_commands(commands, entry);
      out.add(0, database, entry.key(), commands);
    });
  return std::move(out.bytes);
}

Copy read_copy(Bytes bytes) {
  Unpacker in(bytes);
  Copy copy;
  copy.state = in.text();
  while (!in.is_at_end()) {
    (void)in.number(0);
    const auto database = static_cast<unsigned>(in.number(UINT16_MAX));
    const KeyName name(database, in.text());
    copy.keys[name].commands = in.text();
  }
  if (!in.is_good()) copy.state = {};
  return copy;
}

bool prepare_copy(Site& site, Copy& copy, std::size_t work, Data& data) {
  constexpr std::size_t kLeftMax = 1024;
  Copy::Preparation* const prepared = preparation_of(site, copy, data);
  if (prepared == nullptr || prepared->is_ready || !needs_replay(site, prepared->state))
    return true;
  if (!trace_theirs(site, *prepared, work)) return false;
  if (!prepared->next) {
    if (site.index_some(work * kBytesPerWrite)) return false;
    add_our_keys(copy, prepared->state.slots, data);
    prepared->next.emplace();
  }
  if (!read_round(site, copy, work)) return false;
  const std::size_t count = prepared->ours.count();
  const std::size_t read = count - std::exchange(prepared->read_before, count);
  return prepared->is_ready =
             read <= kLeftMax || read >= std::exchange(prepared->read_in_last_round, read);
}

Slots take_copy(Site& site, Copy& copy, const Slots& wanted, Writer writer, Data& data) {
  Copy::Preparation* const prepared = preparation_of(site, copy, data);
  if (prepared == nullptr) return {};
  const SlotState& state = prepared->state;
  const Slots& slots = state.slots;
  if (!slots.without(wanted).empty() || !slots.without(site.own_slots()).empty()) return {};
  std::optional<Replay> replay;
  if (needs_replay(site, state)) {
    std::size_t work = SIZE_MAX;
    (void)trace_theirs(site, *prepared, work);
    (void)site.index_some(SIZE_MAX);
    if (prepared->next) (void)read_round(site, copy, work);
    replay.emplace(site, state, prepared->ours, prepared->theirs, data);
  }
  add_our_keys(copy, slots, data);
  for (auto each = copy.keys.begin(); replay && each != copy.keys.end(); ++each) {
    std::size_t work = SIZE_MAX;
    (void)read_key(site, *prepared, each->first, work);
    replay->remember(each->first, !each->second.commands.empty());
  }
  // Functions and indexes belong to no slot. They are copied once, with the first one.
  const bool has_functions = slots.at(site.own_slots().spans()[0].first) != nullptr;
  Block out(data);
  out.note(0, Note::replaced, copy.state);
  take_keys(copy, out);
  if (has_functions) take_libraries(copy.functions, out);
  for (const auto& [database, catalog] : copy.catalogs)
    if (has_functions) out.run(database, {"FT._MERGE", catalog});
  if (replay) {
    Merge::Answers answers;
    const Progress merged = merge_again(site, copy.state, state, out, answers);
    replay->write(merged, writer, has_functions, out);
    Merge::defuse(answers, data);
    out.run_own(answers);
  }
  out.commit();
  CHECK(site.has().has(state.has));
  return slots;
}

}  // namespace banyan::active

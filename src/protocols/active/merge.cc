#include "protocols/active/merge.h"

#include "base/number.h"
#include "commands/keys/dump_codec.h"
#include "data/persist/value_commands.h"
#include "data/values/hash_value.h"
#include "data/values/sorted_set.h"
#include "resp/request_writer.h"

namespace banyan::active {

namespace {

// A shorter history is read again when it is needed.
constexpr std::size_t kKeptWritesMin = 8;

Author author_of(const Section& section, const Write& write, Bytes key) {
  const Seen* const had = section.had->is_one_span_of_all() ? &section.had->spans()[0].seen
                                                            : section.had->at(store::slot_of(key));
  return {&section, had, {section.time, section.writer, write.position}};
}

// What a write does to a key; there may be several, as in MSET a 1 a 2.
std::vector<Edit> edits_of(const Write& write, Bytes key) {
  if (write.is_flush()) return {{.action = Edit::Action::remove_key, .key = key}};
  std::vector<Edit> edits;
  const Write::Keys keys = write.keys();
  for (std::size_t i = keys.first; i != 0 && i < write.words.size(); i += keys.step)
    if (write.words[i] == key) edits.push_back(read_edit(write, i));
  std::erase_if(edits, [](const Edit& edit) { return edit.action == Edit::Action::none; });
  return edits;
}

std::vector<Writer> writers_lacked(const Section& section, const Progress& progress) {
  std::vector<Writer> writers;
  (void)section.had->map(progress, [&](Seen& had, const Seen& ours) {
    for (const Dot& dot : ours.dots())
      if (dot.writer != section.writer && !had.has(dot) &&
          std::ranges::count(writers, dot.writer) == 0)
        writers.push_back(dot.writer);
    return false;
  });
  return writers;
}

bool is_plain_set(const Write& write) { return write.name == short_name("set") && !write.note; }

// The usual conflict needs no history: among SETs alone the latest counts. Whether that is the one
// at `ref`; none if the key has other writes.
std::optional<bool> is_latest_set(const Journal& journal, const Write& write, Journal::Ref ref,
                                  const Author& by, Block* out) {
  const std::vector<Journal::Ref> refs = journal.chain(ref, 0, write.database);
  if (refs.size() >= kKeptWritesMin || by.had == nullptr) return std::nullopt;
  Dot latest;
  Bytes value, site;
  for (const Journal::Ref each : refs) {
    if (each == ref) continue;
    Writes writes = journal.writes_from(each, write.database);
    const Write& other = *writes.next();
    if (!is_plain_set(other) || other.words.size() < 3 || other.words[1] != write.words[1])
      return std::nullopt;
    const Section& section = journal.at(journal.number_of(each));
    const Dot dot{section.time, section.writer, other.position};
    if (dot < latest) continue;
    latest = dot;
    value = other.words[2];
    site = section.site;
  }
  const bool wins = latest < by.dot;
  if (out != nullptr && !by.has_seen(latest) && value != write.words[2])
    out->data().on_conflict(
        {.database = write.database,
         .key = std::string(write.words[1]),
         .lost = std::string((wins ? value : write.words[2]).substr(0, Conflict::kLostBytesMax)),
         .site = std::string(wins ? site : Bytes(by.section->site))});
  return wins;
}

// The command that says what a cell holds; empty if there is no such cell.
std::string repair_command(const store::Entry& entry, Bytes cell) {
  const Bytes key = entry.key();
  const std::string deadline = std::to_string(std::max<UnixMs>(entry.expiry(), 0));
  IntegerText room;
  values::HashRoom field_room;
  switch (type_of(entry)) {
    case Type::string:
      return resp::encode_command({"SET", key, entry.text(room), "KEEPTTL"});
    case Type::filter:
      return resp::encode_command(
          {"RESTORE", key, deadline, keys::dump_value(entry), "REPLACE", "ABSTTL"});
    case Type::sorted_set: {
      const auto score = values::SortedSetView(entry.body()).score(cell);
      return score ? resp::encode_command({"ZADD", key, format_double(*score), cell}) : "";
    }
    case Type::hash: {
      const auto field = values::HashView(entry.body()).find(cell, field_room);
      if (!field) return "";
      if (field->expiry == kNoExpiry)
        return resp::encode_command({"HSET", key, cell, field->value});
      return resp::encode_command({"HSETEX", key, "PXAT", std::to_string(field->expiry), "FIELDS",
                                   "1", cell, field->value});
    }
    case Type::set:
    case Type::list:
    case Type::stream:
      break;
  }
  return "";
}

}  // namespace

// ---- Sections.

Merge::Taken Merge::take_last(const Progress& had, Block* out) {
  const Section& section = journal_.sections().back();
  Run run{section, out, writers_lacked(section, had)};
  run.taken.last_database = section.database;
  const bool has_all_slots = had.without(*section.had).empty();
  const bool is_indexed =
      !run.writers.empty() || !waiting_.empty() || !section.had->is_one_span_of_all();
  if (!is_indexed && out == nullptr) return run.taken;
  if (is_indexed) {
    (void)journal_.index(journal_.end() - 1);
    journal_.take_over_last();
  }
  find_some_keys(section, some_keys_);
  if (is_indexed) journal_.prefetch(some_keys_, true);
  if (out != nullptr) out->data().prefetch(some_keys_);
  // As long as all runs as it is, the section itself will stand in the log.
  const char* const begin = section.bytes.data();
  Writes writes(section);
  while (const Write* const write = writes.next()) {
    std::optional<Block> outcome;
    if (out != nullptr) run.out = &outcome.emplace(out->data());
    bool is_plain = true;
    if (is_indexed && write->is_flush()) {
      take_flush(*write, journal_.add_flush(*write), has_all_slots, run);
      is_plain = false;
    } else if (write->name == short_name("function") && out != nullptr && !run.writers.empty()) {
      take_function(*write, run);
      is_plain = false;
    } else if (is_indexed) {
      is_plain = take(*write, run);
    }
    if (out == nullptr) continue;
    const bool has_run =
        is_plain && is_obeyed(*write) && out->data().run(write->database, write->words);
    if (!has_run && std::exchange(run.taken.is_verbatim, false))
      out->add(section.database, Bytes(begin, write->raw.data()), write->database);
    if (has_run && !run.taken.is_verbatim) out->add(write->database, write->raw, write->database);
    out->add(*outcome);
    run.taken.last_database = write->database;
    if (run.taken.answers.empty()) continue;
    journal_.cut_last(*write);
    break;
  }
  return run.taken;
}

// True: nothing was done, since it can run as it is.
bool Merge::take(const Write& write, Run& run) {
  const Write::Keys keys = write.is_message() ? Write::Keys() : write.keys();
  if (keys.first == 0) return true;
  // The keys of one command may lie in slots of several nodes.
  bool is_plain =
      keys.first + keys.step >= write.words.size() || run.section.had->is_one_span_of_all();
  refs_.clear();
  for (std::size_t i = keys.first; i < write.words.size(); i += keys.step) {
    const Bytes key = write.words[i];
    refs_.push_back(journal_.add(write, key));
    if (!is_plain || (run.writers.empty() && waiting_.empty())) continue;
    const Author by = author_of(run.section, write, key);
    is_plain = by.had != nullptr &&
               !journal_.meets_unseen(refs_.back(), write.database, by, run.writers) &&
               (waiting_.empty() || !waiting_.contains({write.database, std::string(key)}));
  }
  if (is_plain) return true;
  if (is_plain_set(write) && write.words.size() >= 3 &&
      (histories_.empty() || !histories_.contains({write.database, std::string(write.words[1])})))
    if (const auto wins = is_latest_set(journal_, write, refs_[0],
                                        author_of(run.section, write, write.words[1]), run.out))
      return *wins;
  for (std::size_t i = keys.first, number = 0; i < write.words.size(); i += keys.step, ++number)
    if (const Edit edit = read_edit(write, i); edit.action != Edit::Action::none)
      merge(write, edit, refs_[number], run);
  return false;
}

void Merge::merge(const Write& write, const Edit& edit, Journal::Ref ref, Run& run) {
  const Author by = author_of(run.section, write, edit.key);
  if (by.had == nullptr) return;
  const KeyName name{write.database, edit.key};
  const bool needs_list = edit.type == Type::list;
  if (waiting_.contains(name) &&
      (edit.is_expiry || (needs_list && !histories_.at(name).history.has_list())))
    show(name, histories_.at(name).history, *run.out, run.taken.answers);
  Kept& kept = history_of(name, ref, needs_list, run.out);
  Findings found;
  std::string answer;
  if (edit.is_expiry && run.out != nullptr)
    answer = kept.history.answer_to_expiry(edit, by, run.out->data());
  kept.history.take(write, edit, by, run.out == nullptr, found);
  count(kept, ref, write);
  kept.last_dot = by.dot;
  note(name, found, run.out, run.taken.answers);
  if (run.out != nullptr && kept.history.may_wait(edit)) {
    waiting_.insert(name);
    return;
  }
  if (run.out != nullptr) show(name, kept.history, *run.out, run.taken.answers);
  if (!answer.empty()) run.taken.answers.emplace_back(name.first, std::move(answer));
  if (kept.writes < kKeptWritesMin) drop(name);
}

void Merge::count(Kept& kept, Journal::Ref ref, const Write& write) {
  constexpr std::size_t kCellBytes = 400;  // rather too many than too few
  const std::size_t bytes = kCellBytes * (std::max<std::size_t>(write.words.size(), 3) - 2);
  if (kept.first == 0) kept.first = ref;
  kept.last = ref;
  ++kept.writes;
  kept.bytes += bytes;
  history_bytes_ += bytes;
}

void Merge::drop(const KeyName& name) {
  if (const auto dropped = histories_.extract(name)) history_bytes_ -= dropped.mapped().bytes;
}

// Up to date with the writes before `before`.
Merge::Kept& Merge::history_of(const KeyName& name, Journal::Ref before, bool needs_list,
                               Block* out) {
  const auto& [database, key] = name;
  auto found = histories_.find(name);
  const Journal::Ref after = found != histories_.end() ? found->second.last : 0;
  std::vector<Journal::Ref> refs = journal_.chain(journal_.last_of(database, key), after, database);
  std::erase_if(refs, [&](Journal::Ref ref) { return ref >= before; });
  const bool has_list = found != histories_.end() && found->second.history.has_list();
  for (auto ref = refs.begin(); ref != refs.end() && !needs_list && !has_list; ++ref)
    needs_list = is_list_write(*journal_.writes_from(*ref, database).next());
  if (found != histories_.end() &&
      ((needs_list && !has_list) || (out != nullptr && !found->second.knows_keyspace))) {
    drop(name);
    return history_of(name, before, needs_list || has_list, out);
  }
  if (found == histories_.end()) {
    ListHistory* const list =
        needs_list || state_.lists.contains(name) ? &state_.lists[name] : nullptr;
    found = histories_.emplace(name, Kept{KeyHistory(database, key, site_, list)}).first;
  }
  Kept& kept = found->second;
  const store::Entry* const entry = out != nullptr ? out->data().find(database, key) : nullptr;
  kept.history.set_shown_type(entry != nullptr ? std::optional(type_of(*entry)) : std::nullopt);
  kept.knows_keyspace = kept.knows_keyspace || out != nullptr;
  Findings earlier;
  for (const Journal::Ref ref : refs) {
    Writes writes = journal_.writes_from(ref, database);
    const Write& write = *writes.next();
    const Author by = author_of(journal_.at(journal_.number_of(ref)), write, key);
    count(kept, ref, write);
    if (by.had == nullptr || by.dot == kept.last_dot) continue;
    kept.last_dot = by.dot;
    for (const Edit& edit : edits_of(write, key)) kept.history.take(write, edit, by, true, earlier);
  }
  return kept;
}

void Merge::show(const KeyName& name, KeyHistory& history, Block& out, Answers& answers) {
  Findings found;
  history.show(out, found);
  note(name, found, &out, answers);
  waiting_.erase(name);
}

void Merge::note(const KeyName& name, Findings& found, Block* out, Answers& answers) {
  for (std::string& cell : found.repairs) state_.repairs.insert({name, std::move(cell)});
  if (found.repairs_deadline) state_.repairs.insert({name, std::nullopt});
  if (!found.answer.empty()) answers.emplace_back(name.first, std::move(found.answer));
  for (Conflict& conflict : found.conflicts) out->data().on_conflict(std::move(conflict));
}

void Merge::finish(Block& out, Answers& answers) {
  for (const KeyName& name : std::exchange(waiting_, {}))
    show(name, histories_.at(name).history, out, answers);
}

std::size_t Merge::waiting_size() const {
  std::size_t size = 0;
  for (const KeyName& name : waiting_) size += histories_.at(name).writes;
  return size;
}

// ---- FLUSHDB and FLUSHALL: a removal of each key.

std::set<KeyName> Merge::unseen_keys(const Write& flush, const Section& section) const {
  std::set<KeyName> names;
  for (const Section& other : journal_.sections()) {
    if (other.writer == section.writer || other.lacking_in(*section.had).only(*section.had).empty())
      continue;
    Writes writes(other);
    while (const Write* const write = writes.next()) {
      if (flush.name == short_name("flushdb") && write->database != flush.database) continue;
      const Write::Keys keys = write->is_message() ? Write::Keys() : write->keys();
      for (std::size_t i = keys.first; i != 0 && i < write->words.size(); i += keys.step)
        if (section.had->at(store::slot_of(write->words[i])) != nullptr)
          names.emplace(write->database, write->words[i]);
    }
  }
  return names;
}

void Merge::take_flush(const Write& write, Journal::Ref ref, bool has_all_slots, Run& run) {
  if (run.out != nullptr) finish(*run.out, run.taken.answers);
  const std::set<KeyName> unseen = unseen_keys(write, run.section);
  Write in_database = write;
  for (const auto& [database, key] : unseen) {
    in_database.database = database;
    merge(in_database, {.action = Edit::Action::remove_key, .key = key}, ref, run);
  }
  if (run.out == nullptr) return;
  finish(*run.out, run.taken.answers);
  Data& data = run.out->data();
  for (unsigned database = 0; database < data.keyspace().database_count(); ++database) {
    if (write.name == short_name("flushdb") && database != write.database) continue;
    if (data.keyspace().database(database).size() == 0) continue;
    std::string commands;
    if (has_all_slots) {
      resp::append_command(commands, {"FLUSHDB", "ASYNC"});
      for (const auto& [number, key] : unseen)
        if (const store::Entry* const entry = number == database ? data.find(number, key) : nullptr)
          persist::append_as_commands(commands, *entry);
    } else {
      data.for_each(database, *run.section.had, [&](const store::Entry& entry) {
        if (!unseen.contains({database, std::string(entry.key())}))
          resp::append_command(commands, {"DEL", entry.key()});
      });
    }
    run.out->run_all(database, commands);
  }
}

// ---- Libraries of functions have no keys: their writes count in the order of their times.

void Merge::take_function(const Write& write, Run& run) {
  const Dot dot{run.section.time, run.section.writer, write.position};
  std::map<Dot, Command> commands{{dot, write.words}};
  for (const Section& other : journal_.sections()) {
    if (other.time < dot.time || other.writer == dot.writer) continue;
    Writes writes(other);
    while (const Write* const each = writes.next())
      if (const Dot at{other.time, other.writer, each->position};
          each->name == write.name && at > dot)
        commands[at] = each->words;
  }
  for (auto& [at, words] : commands) {
    const std::uint64_t verb = words.size() > 2 ? short_name(words[1]) : 0;
    if (verb == short_name("load")) words = {words[0], words[1], "REPLACE", words.back()};
    if (verb == short_name("restore") && short_name(words.back()) != short_name("flush"))
      words = {words[0], words[1], words[2], "REPLACE"};
    run.out->run(write.database, words);
  }
}

// ---- Later.

void Merge::write_repairs(Data& data, std::size_t bytes) {
  Block out(data);
  for (std::size_t written = 0; !state_.repairs.empty() && written < bytes;) {
    const auto [name, cell] = std::move(state_.repairs.extract(state_.repairs.begin()).value());
    const auto& [database, key] = name;
    const store::Entry* const entry = data.find(database, key);
    if (entry == nullptr) continue;
    std::string command =
        cell ? repair_command(*entry, *cell)
        : entry->has_expiry()
            ? resp::encode_command({"PEXPIREAT", key, std::to_string(entry->expiry())})
            : resp::encode_command({"PERSIST", key});
    if (cell && !command.empty()) out.note(database, Note::repair, {});
    out.add(database, command, database);
    written += command.size();
  }
  out.commit();
}

void Merge::before_trim() {
  if (state_.lists.empty()) return;
  (void)journal_.index(journal_.end());
  for (const auto& [name, list] : state_.lists) (void)history_of(name, UINT64_MAX, true, nullptr);
}

void Merge::after_trim(const Progress& trimmed) {
  std::erase_if(histories_, [&](const auto& each) {
    const bool stays = journal_.is_kept(each.second.first);
    if (!stays) history_bytes_ -= each.second.bytes;
    return !stays;
  });
  for (auto list = state_.lists.begin(); list != state_.lists.end();) {
    const Seen* const seen = trimmed.at(store::slot_of(list->first.second));
    const bool stays = seen == nullptr || list->second.rest(*seen);
    if (!stays) drop(list->first);
    list = stays ? std::next(list) : state_.lists.erase(list);
  }
}

void Merge::replace(const Slots& slots, MergeState state) {
  const auto is_in = [&](const KeyName& name) {
    return slots.at(store::slot_of(name.second)) != nullptr;
  };
  histories_.clear();
  history_bytes_ = 0;
  std::erase_if(state_.lists, [&](const auto& list) { return is_in(list.first); });
  std::erase_if(state_.repairs, [&](const MergeState::Repair& each) { return is_in(each.key); });
  state_.lists.merge(state.lists);
  state_.repairs.merge(state.repairs);
}

void MergeState::pack(Packer& out, const Slots& slots) const {
  const auto pack_name = [&](const KeyName& name) {
    if (slots.at(store::slot_of(name.second)) == nullptr) return false;
    out.number(name.first + 1);
    out.text(name.second);
    return true;
  };
  for (const auto& [name, list] : lists)
    if (pack_name(name)) list.pack(out);
  out.number(0);
  for (const Repair& repair : repairs) {
    if (!pack_name(repair.key)) continue;
    out.number(repair.cell ? 1 : 0);
    out.text(repair.cell.value_or(""));
  }
  out.number(0);
}

MergeState MergeState::unpack(Unpacker& in) {
  MergeState state;
  while (const auto database = static_cast<unsigned>(in.number(UINT16_MAX)))
    state.lists[{database - 1, std::string(in.text())}].unpack(in);
  while (const auto database = static_cast<unsigned>(in.number(UINT16_MAX))) {
    Repair repair{{database - 1, std::string(in.text())}, std::nullopt};
    const bool has_cell = in.number(1) != 0;
    if (const Bytes cell = in.text(); has_cell) repair.cell = cell;
    state.repairs.insert(std::move(repair));
  }
  return state;
}

}  // namespace banyan::active

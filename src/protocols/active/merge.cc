#include "protocols/active/merge.h"

#include "data/values/list.h"
#include "data/values/stream.h"
#include "protocols/active/document_edit.h"
#include "resp/by_server.h"

namespace banyan::active {

namespace {

bool is_plain_set(const Write& write) {
  return write.name == short_name("set") && !write.note &&
         (write.words.size() == 3 || (write.words.size() == 5 && parse_int(write.words[4])));
}

// Estimates the cost of applying a history. A list or stream can be changed only at its ends, so
// all of it may have to be rewritten. A string is rebuilt from the writes of its history. The first
// kilobytes do not count, because they cost little more than a write does.
std::size_t bytes_to_show(const store::Entry& entry, std::size_t writes) {
  constexpr std::size_t kCommandBytes = 64, kWordBytes = 6, kFreeBytes = 4096, kSamples = 5;
  std::size_t bytes = writes * kCommandBytes;
  if (const Type type = type_of(entry); type == Type::list || type == Type::stream) {
    const std::size_t framing = type == Type::list
                                    ? values::ListView(entry.body()).size() * kWordBytes
                                    : values::Stream::of(entry.body()).size() * kCommandBytes;
    bytes = std::min(bytes, entry.memory_bytes(kSamples) + framing);
  }
  return bytes - std::min(bytes, kFreeBytes);
}

// Returns the command that repeats the deadline of a key. If the key is missing here, a site that
// still has some of its elements must learn that the deadline is gone, because the next write here
// creates the key without one.
std::string deadline_command(Bytes key, const store::Entry* entry) {
  if (entry == nullptr) return encoded({resp::kDeletionOfEmptied, key});
  return Lifetime{key}.deadline_command(entry->expiry());
}

// Returns false if the write must not be logged as it is. Until a repair arrives, a document may
// differ from the one that the author of an edit had.
bool run_unchanged(const Write& write, Bytes site, Block& out) {
  Data& data = out.data();
  const std::optional<DocumentEdit> edit = DocumentEdit::of(write);
  if (!edit && is_obeyed(write) && data.run(write.database, write.words)) return true;
  if (needs_home(write))  // this site may run a version that lacks the command
    data.on_conflict(
        {Conflict::Kind::uncertain, write.database, write.words[1], {"", write.words[0]}, site});
  if (!edit) return false;
  const auto command = edit->command_for(data.find(write.database, write.words[1]));
  if (command && *command != write.words) return out.run(write.database, *command), false;
  if (command && data.run(write.database, write.words)) return true;
  data.on_conflict(edit->loss(write.database, site));
  return false;
}

}  // namespace

// ---- Sections.

Merge::Taken Merge::take_last(const Progress& had, Block* out, bool may_be_busy, bool may_answer) {
  const Section section = journal_.last();
  const Journal::Window window = journal_.window(had);
  Run run{section, out, window, window.unseen < journal_.end() - 1};
  run.taken.last_database = section.database;
  if (out != nullptr) run.cover = section.cover();
  run.may_answer = may_answer && !run.cover;
  const bool is_indexed = run.lacks || run.cover || !waiting_.empty() ||
                          !journal_.parkings().empty() || !section.had->is_one_span_of_all() ||
                          section.contains(kRevivalPrefix);
  if (!is_indexed && out == nullptr) return run.taken;
  find_some_keys(section, some_keys_);
  if (is_indexed) {
    constexpr std::size_t kIndexedAtOnce = 64 * 1024;
    if (!journal_.index(journal_.end() - 1, may_be_busy ? kIndexedAtOnce : SIZE_MAX))
      return {.is_busy = true};
    if (Writes writes(section); const Write* const first = run.lacks ? writes.next() : nullptr)
      if (std::string expiries = expiries_before(*first, run); !expiries.empty())
        return {.is_busy = true, .answers = {{first->database, std::move(expiries)}}};
    if (journal_.prefetch(some_keys_, window.context) && may_be_busy && read_ahead(run))
      return {.is_busy = true};
    journal_.take_over_last(window.unseen);
  }
  may_read_ahead_ = true;
  if (out != nullptr) out->data().prefetch(some_keys_);
  // As long as every write runs unchanged, the section itself will be written to the log.
  const char* const begin = section.bytes.data();
  Write previous;  // has only its place in the section
  for (const Write& write : Writes(section)) {
    run.out = out;
    if (!previous.raw.empty() && !expiries_before(write, run).empty()) {
      journal_.cut_last(previous);
      break;
    }
    previous.raw = write.raw;
    previous.position = write.position;
    std::optional<Block> outcome;
    if (out != nullptr) run.out = &outcome.emplace(out->data());
    if (is_indexed && write.is_function()) journal_.add_keyless(write);
    Handling handling = Handling::done;
    if (is_indexed && write.is_flush())
      take_flush(write, journal_.add_keyless(write), had.without(*section.had).empty(), run);
    else if (write.is_function() && out != nullptr && run.lacks)
      take_function(write, run);
    else if (write.is_local())
      handling = take_local(write, run);
    else
      handling = is_indexed ? take(write, run) : begin_anew(write, run, Handling::as_it_is);
    if (out == nullptr) continue;
    const bool has_run = handling != Handling::done && run_unchanged(write, section.site, *run.out);
    if (!has_run && handling == Handling::as_it_is_or_merged && !DocumentEdit::of(write))
      merge(write, run);
    if (!has_run && std::exchange(run.taken.is_verbatim, false))
      out->add(section.database, Bytes(begin, write.raw.data()), write.database);
    if (has_run && !run.taken.is_verbatim) out->add(write.database, write.raw, write.database);
    out->add(*outcome);
    run.taken.last_database = write.database;
    if (run.taken.answers.empty() || run.cover) continue;  // a replay is taken as a whole
    journal_.cut_last(write);
    break;
  }
  if (!run.cover) return run.taken;
  finish(*out, run.taken.answers);
  defuse(run.taken.answers, out->data());
  return run.taken;
}

void Merge::defuse(Answers& answers, Data& data) {
  for (auto& [database, commands] : answers)
    if (const Command words = Writes(commands).first().words;
        words[0] != "XCLAIM" && words[0] != "XACK" && words[0] != "PEXPIREAT")
      commands = deadline_command(words[1], data.find(database, words[1]));
}

// A section is merged in one step, so long histories are read beforehand, a part at a time. Returns
// true if more remains to be read.
bool Merge::read_ahead(const Run& run) {
  constexpr std::size_t kWritesAtOnce = 512;
  if (!may_read_ahead_) return false;
  for (const Write& write : Writes(run.section)) {
    const std::size_t word = write.is_message() || write.is_local() ? 0 : write.keys().first;
    if (word == 0) continue;
    const KeyName name{write.database, write.words[word]};
    if (waiting_.contains(name)) continue;
    const Author by = author_of(run.section, write, name.second);
    const Journal::Ref last = journal_.last_of(name.first, name.second);
    const Histories::Need need{.from = run.window.context,
                               .list = is_list_write(write),
                               .data = run.out != nullptr ? &run.out->data() : nullptr};
    if (by.had != nullptr &&
        journal_.unseen_by(write, by, last, run.window.unseen) == Journal::Unseen::other &&
        (!is_plain_set(write) || journal_.rival_sets(last, need.from, name.first).empty()) &&
        (histories_.has(name) || journal_.has_many(last, need.from)) &&
        !histories_.read(name, need, kWritesAtOnce))
      return true;
  }
  return false;
}

Merge::Handling Merge::take(const Write& write, Run& run) {
  using Unseen = Journal::Unseen;
  const Write::Keys keys = write.is_message() ? Write::Keys() : write.keys();
  if (keys.first == 0) return Handling::as_it_is;
  // The keys of one command may lie in slots of several nodes.
  const bool is_ours =
      keys.first + keys.step >= write.words.size() || run.section.had->is_one_span_of_all();
  // The command of a revival does not say what it does.
  Unseen unseen = is_ours && !Revival::of(write) ? Unseen::none : Unseen::other;
  refs_.clear();
  for (std::size_t i = keys.first; i < write.words.size(); i += keys.step) {
    const Bytes key = write.words[i];
    refs_.push_back(journal_.add(write, key));
    if (unseen != Unseen::none || (!run.lacks && waiting_.empty())) continue;
    const Author by = author_of(run.section, write, key);
    unseen = by.had == nullptr || waits(write, key)
                 ? Unseen::other
                 : journal_.unseen_by(write, by, refs_.back(), run.window.unseen);
    if (unseen == Unseen::none) journal_.mark_has_seen_all();
  }
  // A replay may add an entry before the end of a stream.
  if (unseen == Unseen::none)
    return begin_anew(write, run, run.cover ? Handling::as_it_is_or_merged : Handling::as_it_is);
  // A value that the last resort has chosen can undo the writes that were made here meanwhile.
  if (run.cover && run.cover->has_whole_keys && read_edit(write, keys.first).removes_key()) {
    finish(*run.out, run.taken.answers);
    const Bytes key = write.words[keys.first];
    Data& data = run.out->data();
    data.set_aside(write.database, whole_commands(key, data.find(write.database, key)));
  }
  // A sum that overflows must be merged.
  if (unseen == Unseen::commuting) return Handling::as_it_is_or_merged;
  if (is_plain_set(write) && !waits(write, write.words[1]))
    if (const auto wins = is_latest_set(write, refs_[0], run))
      return *wins ? Handling::as_it_is : Handling::done;
  merge(write, run);
  return Handling::done;
}

std::optional<Merge::LatestSet> Merge::latest_set(std::span<const Journal::Ref> rivals,
                                                  unsigned database, Bytes key) const {
  std::optional<LatestSet> latest;
  for (const Journal::Ref each : rivals) {
    const Write other = journal_.write_at(each, database);
    if (!is_plain_set(other) || other.words[1] != key) return std::nullopt;
    const Section section = journal_.at(journal_.number_of(each));
    const Dot dot{section.time, section.writer, other.position};
    if (!latest || dot >= latest->dot) latest = {dot, other.words[2], section.site};
  }
  return latest;
}

// The usual conflict needs no history, because if a key has only SETs, the latest one wins. Returns
// whether the write at `ref` is the latest, or nullopt if the key has other kinds of writes.
std::optional<bool> Merge::is_latest_set(const Write& write, Journal::Ref ref, const Run& run) {
  const Bytes key = write.words[1];
  const Author by = author_of(run.section, write, key);
  const std::optional<LatestSet> latest =
      latest_set(journal_.rival_sets(journal_.before(ref), run.window.context, write.database),
                 write.database, key);
  if (!latest || by.had == nullptr) return std::nullopt;
  const bool wins = latest->dot < by.dot;
  const Bytes lost = wins ? latest->value : write.words[2];
  if (run.out != nullptr && !by.has_seen(latest->dot) && latest->value != write.words[2])
    run.out->data().on_conflict(
        {Conflict::Kind::value, write.database, key, {"", lost}, wins ? latest->site : by.site});
  return wins;
}

void Merge::merge(const Write& write, Run& run) {
  for (std::size_t i = 0; i < refs_.size(); ++i)
    if (const Edit edit = read_edit(write, write.key_words()[i]); edit.action != Action::none)
      merge(write, edit, refs_[i], run);
}

void Merge::merge(const Write& write, const Edit& edit, Journal::Ref ref, Run& run) {
  const Author by = author_of(run.section, write, edit.key);
  if (by.had == nullptr) return;
  const KeyName name{write.database, edit.key};
  const Histories::Need need{run.window.context, ref, edit.type == Type::list,
                             run.out != nullptr ? &run.out->data() : nullptr};
  if (waiting_.contains(name) &&
      (edit.action == Edit::Action::repair || !histories_.serves(name, need)))
    show(name, *run.out, run.taken.answers);
  (void)histories_.read(name, need);
  const KeyHistory& history = histories_.at(name);
  Findings found;
  // The expiry and the revival together leave the key as it is, so neither is applied to it.
  if (revive(write, edit, name, run)) {
    histories_.take(name, {need.from, need.before, need.list, nullptr}, write, edit, by, found);
    return histories_.release(name);
  }
  std::string answer =
      run.out != nullptr ? history.answer_to_removal(edit, by, run.out->data()) : "";
  histories_.take(name, need, write, edit, by, found);
  note(name, found, run.out, run.taken.answers);
  if (run.out == nullptr) return histories_.release(name);
  if (const store::Entry* const entry = run.out->data().find(name.first, name.second);
      answer.empty() && history.may_wait(entry))
    return wait(name, entry);
  show(name, *run.out, run.taken.answers);
  histories_.release(name);
  if (!answer.empty() && run.out->data().find(name.first, name.second) != nullptr)
    run.taken.answers.emplace_back(name.first, std::move(answer));
}

void Merge::wait(const KeyName& name, const store::Entry* entry) {
  if (const auto [place, is_new] = waiting_.try_emplace(name); is_new && entry != nullptr)
    waiting_bytes_ += place->second = bytes_to_show(*entry, histories_.length(name));
}

void Merge::show(const KeyName& name, Block& out, Answers& answers) {
  Findings found;
  histories_.at(name).show(out, found);
  // A replica does not run this step, but must write these repairs if it is promoted.
  const auto log_repair = [&](const MergeState::Repair& repair) {
    if (repairs_.insert(repair).second) out.note(name.first, Note::due, pack_all(repair));
  };
  for (const std::string& cell : found.repairs) log_repair({name, cell});
  if (found.repairs_deadline) log_repair({name, std::nullopt});
  note(name, found, &out, answers);
  if (const auto waited = waiting_.extract(name)) waiting_bytes_ -= waited.mapped();
}

void Merge::note(const KeyName& name, Findings& found, Block* out, Answers& answers) {
  repair_demands_ += found.repairs.size();
  for (std::string& cell : found.repairs) repairs_.insert({name, std::move(cell)});
  if (found.repairs_deadline) repairs_.insert({name, std::nullopt});
  if (!found.answer.empty()) answers.emplace_back(name.first, std::move(found.answer));
  for (Conflict& conflict : found.conflicts) out->data().on_conflict(std::move(conflict));
}

void Merge::finish(Block& out, Answers& answers) {
  for (const auto& [name, bytes] : std::map(waiting_)) {
    show(name, out, answers);
    histories_.release(name);
  }
}

// ---- Function libraries have no keys, so their writes take effect in the order of their times.

// Commands with later times are run again after this one. Of identical commands, only the last has
// an effect.
void Merge::take_function(const Write& write, Run& run) {
  const Dot dot{run.section.time, run.section.writer, write.position};
  std::map<Bytes, Dot> latest{{write.raw, dot}};
  for (const Journal::Ref ref : journal_.functions()) {
    const SectionList::Header& other = journal_.sections().header(journal_.number_of(ref));
    if (other.time < dot.time || other.writer == dot.writer) continue;
    const Write each = journal_.write_at(ref, write.database);
    if (const Dot at{other.time, other.writer, each.position}; at > dot)
      latest[each.raw] = std::max(latest[each.raw], at);
  }
  std::map<Dot, Command> commands;
  for (const auto& [raw, at] : latest) commands[at] = Writes(raw).first().words;
  for (auto& [at, words] : commands) {
    const std::uint64_t verb = words.size() > 2 ? short_name(words[1]) : 0;
    if (verb == short_name("load")) words = {words[0], words[1], "REPLACE", words.back()};
    if (verb == short_name("restore") && short_name(words.back()) != short_name("flush"))
      words = {words[0], words[1], words[2], "REPLACE"};
    run.out->run(write.database, words);
  }
}

// ---- Repairs, trimming and saved state.

bool Merge::write_repairs(Data& data, std::size_t bytes) {
  Block out(data);
  for (std::size_t written = 0; !repairs_.empty() && written < bytes;) {
    const auto [name, cell] = std::move(repairs_.extract(repairs_.begin()).value());
    const auto& [database, key] = name;
    parked_.restore_apart(name, data);
    const store::Entry* const entry = data.find(database, key);
    if (entry == nullptr && cell) continue;
    const std::string command = cell ? repair_command(*entry, *cell) : deadline_command(key, entry);
    if (cell && !command.empty()) out.note(database, Note::repair, {});
    out.add(database, command, database);
    written += command.size();
  }
  return out.commit(), has_repairs();
}

void Merge::after_trim(const Progress& trimmed) {
  repairs_.clear();  // the primary wrote them before it trimmed
  may_read_ahead_ = histories_.after_trim(trimmed) && may_read_ahead_;
}

void Merge::replace(const Slots& slots, MergeState state) {
  histories_.replace(slots, std::move(state.lists));
  std::erase_if(repairs_, [&](const MergeState::Repair& each) {
    return slots.at(store::slot_of(each.key.second)) != nullptr;
  });
  repairs_.merge(state.repairs);
}

void MergeState::Repair::pack(Packer& out) const {
  out.add(key.first + 1, key.second, cell.has_value(), cell.value_or(""));
}

std::optional<MergeState::Repair> MergeState::Repair::unpack(Unpacker& in) {
  const auto database = static_cast<unsigned>(in.number(UINT16_MAX));
  if (database == 0) return std::nullopt;
  Repair repair{{database - 1, std::string(in.text())}, std::nullopt};
  const bool has_cell = in.number(1) != 0;
  if (const Bytes cell = in.text(); has_cell) repair.cell = cell;
  return repair;
}

void Merge::pack(Packer& out, const Slots& slots) const {
  const auto is_wanted = [&](const KeyName& name) {
    return slots.at(store::slot_of(name.second)) != nullptr;
  };
  for (const auto& [name, list] : histories_.lists())
    if (is_wanted(name)) out.add(name.first + 1, name.second, list);
  out.number(0);
  for (const MergeState::Repair& repair : repairs_)
    if (is_wanted(repair.key)) repair.pack(out);
  out.number(0);
}

MergeState MergeState::unpack(Unpacker& in) {
  MergeState state;
  while (const auto database = static_cast<unsigned>(in.number(UINT16_MAX)))
    state.lists[{database - 1, std::string(in.text())}].unpack(in);
  while (std::optional<Repair> repair = Repair::unpack(in))
    state.repairs.insert(*std::move(repair));
  return state;
}

}  // namespace banyan::active

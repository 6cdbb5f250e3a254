#include "protocols/active/copies/replay.h"

#include "protocols/active/copies/untraced_key.h"
#include "resp/by_server.h"
#include "resp/request_writer.h"

namespace banyan::active {

Replay::Replay(const Site& site, const SlotState& theirs, LackedWrites& ours,
               const Traces& their_all, Data& data)
    : site_(site),
      theirs_(theirs),
      ours_(ours),
      their_all_(their_all),
      data_(data),
      out_{Block(data)} {}

void Replay::remember(const KeyName& name, bool is_copied) {
  const auto& [database, key] = name;
  const Slot slot = store::slot_of(key);
  const store::Entry* const entry = data_.find(database, key);
  const Time trimmed = our_trimmed_.find(theirs_.has, slot, database, key).key;
  const Time time = std::max(trimmed, ours_.last_time(name));
  if (entry != nullptr && time == 0 && unrelated_.at(slot) == nullptr) {
    // They may have merged our renewal after a shared expiry, and still await our revival.
    const auto renews = [](const Edit& edit) { return edit.action == Edit::Action::deadline; };
    if (!entry->is_expired(data_.now()) &&
        site_of_last(site_.journal(), database, key, renews) == site_.name() &&
        (!is_copied || their_all_.find(has_, slot, database, key).key != 0))
      renewed_[name] = whole_commands(key, entry);
    return;
  }
  keys_[name] = {.value = whole_commands(key, entry),
                 .exists = entry != nullptr,
                 .deadline = entry != nullptr ? entry->expiry() : kNoExpiry,
                 .our_time = time,
                 .is_whole = trimmed != 0};
}

void Replay::add_our_steps(const Progress& merged) {
  if (!theirs_.has.has(merged)) unmerged_.emplace(merged, site_.trimmed());
  for (auto& [name, key] : keys_) {
    std::size_t work = SIZE_MAX;
    if (unmerged_) (void)unmerged_->read(site_.journal(), name, true, work);
    (unmerged_ ? *unmerged_ : ours_).pass_to(name, key);
  }
}

void Replay::add_steps(const Section& section) {
  const Cover cover = section.cover().value_or(Cover());
  const Slots obsolete = section.obsolete_in(has_);
  for (const Write& write : Writes(section)) {
    const Dot dot{section.time, section.writer, write.position};
    const auto add = [&](auto& each, std::size_t word) {
      auto& [name, key] = each;
      const Slot slot = store::slot_of(name.second);
      const Seen* const seen = section.had->at(slot) != nullptr ? has_.at(slot) : nullptr;
      const bool is_whole = cover.has_whole_keys && write.origin.writer == 0;
      if (seen == nullptr || seen->has(dot)) return;
      if (const std::optional<Fold> fold = Fold::in(write))
        key.has_trimmed_rival = key.has_trimmed_rival || fold->is_split_by(*seen);
      else if (!seen->has(write.first_dot(section)) && !(is_whole && obsolete.at(slot) != nullptr))
        key.theirs.push_back({dot, write.first_dot(section), write.raw, word, section.site, false});
    };
    for (auto each = keys_.begin(); write.is_flush() && each != keys_.end(); ++each)
      if (write.name == short_name("flushall") || each->first.first == write.database)
        add(*each, 0);
    if (write.words[0] == resp::kDeletionOfEmptied || write.is_derived()) continue;
    for (const std::size_t i : write.key_words())
      if (const auto each = keys_.find(KeyName(write.database, write.words[i]));
          each != keys_.end())
        add(*each, i);
  }
}

// Our flushes spare the data that they had not seen. That is reported once, with the first slot.
void Replay::report_flushes(const Progress& merged) {
  const Journal& journal = site_.journal();
  const Slot slot = site_.own_slots().spans()[0].first;
  if (untraced_.at(slot) == nullptr) return;
  std::map<Journal::Ref, unsigned> flushes;
  for (unsigned database = 0; database < data_.keyspace().database_count(); ++database) {
    Journal::Chain without_writes{0, 0, UINT64_MAX, journal.first(), database};
    std::vector<Journal::Ref> refs;
    (void)journal.follow(without_writes, 0, refs);
    for (const Journal::Ref ref : refs) flushes.emplace(ref, database);
  }
  for (const auto& [ref, database] : flushes) {
    const Section section = journal.at(journal.number_of(ref));
    if (section.lacking_in(merged).at(slot) == nullptr) continue;
    data_.on_conflict({Conflict::Kind::uncertain,
                       database,
                       "",
                       {"", upper(journal.write_at(ref, database).words[0])},
                       section.site});
  }
}

void Replay::write(const Progress& merged, Writer writer, bool has_functions, Block& out) {
  for (const auto& [name, value] : renewed_)
    if (differs(name.second, data_.find(name.first, name.second), value, data_.now()))
      out_.set_aside(name.first, value);
  cover_.writes = has_.map(merged, [](Seen& ours, const Seen& theirs) {
    const Seen all = std::exchange(ours, {});
    for (const Dot& dot : all.dots())
      if (!theirs.has(dot)) ours.add(dot);
    return !ours.dots().empty();
  });
  if (cover_.writes.empty()) return;
  add_our_steps(merged);
  report_flushes(merged);
  for (const Section& section : theirs_.sections)
    if (!keys_.empty() && !section.is_in(has_)) add_steps(section);
  for (auto& [name, key] : keys_) write_key(name, key);
  if (has_functions) write_libraries(merged);
  // The replay takes the place of our writes, and any of those may have defined an index.
  for (const auto& [database, catalog] : data_.catalogs())
    out_.run_all(database, resp::encode_command({"FT._MERGE", catalog}), 0);
  // The section has all slots, or each piece of a copy would leave its slots with another progress.
  const auto had = std::make_shared<Progress>(site_.has().only(site_.own_slots()));
  had->replace(merged);
  Section section{
      .site = site_.name(), .writer = writer, .time = site_.time_at(data_.now()) + 1, .had = had};
  for (const Progress::Span& span : had->spans()) {
    section.time = std::max(section.time, span.seen.latest() + 1);
    section.from = std::max(section.from, span.seen.of(writer));
  }
  section.bytes = out_.writes.insert(0, cover_.command());
  section.to = section.from + section.bytes.size();
  Packer note;
  section.pack(note);
  note.number(0);
  if (!section.bytes.empty()) out.note(0, Note::merged, note.bytes);
  out.add(out_.outcome);
}

void Replay::write_key(const KeyName& name, ReplayedKey& key) {
  const auto& [database, text] = name;
  const Slot slot = store::slot_of(text);
  key.their_times = [&](Bytes cell) {
    return their_all_.find(has_, slot, name.first, name.second, cell);
  };
  key.their_time = key.their_times({}).key;
  if (theirs_.traces.find(has_, slot, database, text).key != 0) key.has_trimmed_rival = true;
  if (const Seen* const rested = untraced_.at(slot)) key.untraced_until = rested->latest();
  const bool is_outdated = outdated_.at(slot) != nullptr;
  key.is_foreign = key.untraced_until != 0 && !is_outdated &&
                   has_.at(slot)->common(*theirs_.has.at(slot)) == Seen();
  if (key.exists && !key.is_whole && unrelated_.at(slot) != nullptr) {
    if (!decide_untraced_key(database, text, key, is_outdated, out_)) return write_folds(name, key);
    cover_.has_whole_keys = true;
    return;
  }
  const auto is_local = [](const auto& step) { return Writes(step.command).first().is_local(); };
  if (key.their_time == 0 && key.untraced_until == 0 && std::ranges::all_of(key.theirs, is_local))
    key.theirs.clear();
  // A key that they have not changed must end with our value. If we lack it, although we have not
  // written it, then it was removed without a trace.
  const bool is_ours = !key.is_contested() && (key.our_time != 0 || !key.ours.empty() ||
                                               (!key.exists && overflowed_.at(slot) != nullptr));
  if (!key.is_whole && (key.ours.empty() || replay_key(database, text, key, out_)) &&
      !(is_ours && differs(text, data_.find(database, text), key.value, data_.now()))) {
    cover_.has_whole_keys = cover_.has_whole_keys || key.is_whole;
    return write_folds(name, key);
  }
  const store::Entry* const entry = data_.find(database, text);
  const bool wins = key.our_time >= key.their_time && (key.untraced_until == 0 || entry == nullptr);
  if (entry != nullptr ? key.is_contested() : key.their_time != 0)
    out_.set_aside(database, wins ? whole_commands(text, entry) : key.value);
  if (wins) out_.run_all(database, key.value, key.our_time);
  cover_.has_whole_keys = cover_.has_whole_keys || wins;
}

// These follow the writes to the key, because a removal ends the folds before it.
void Replay::write_folds(const KeyName& name, const ReplayedKey& key) {
  for (const Fold& fold : key.folds) {
    out_.origin = {.time = fold.last.time};
    out_.add_write(name.first, fold.command(name.second));
    cover_.has_folds = true;
  }
}

void Replay::write_libraries(const Progress& merged) {
  const Slot slot = has_.spans()[0].first;
  const Journal& journal = site_.journal();
  Traces our_recent;
  std::optional<Journal::Number> traced;
  for (const Journal::Ref ref : journal.functions())
    if (const Journal::Number number = journal.number_of(ref);
        std::exchange(traced, number) != number) {
      const Section section = journal.at(number);
      our_recent.add(section.narrowed(section.lacking_in(theirs_.has).only(has_)), theirs_.has);
    }
  std::map<std::string, std::pair<std::string, std::string>> texts;
  for (const auto& [name, text] : libraries_) texts[name].first = text;
  for (const auto& [name, text] : data_.libraries()) texts[name].second = text;
  for (const auto& each : texts) {
    const auto& [ours, theirs] = each.second;
    if (ours == theirs) continue;
    const auto time_in = [&](const Traces& traces, const Progress& known) {
      return std::max(traces.find(known, slot, Traces::kLibraries, each.first).key,
                      traces.find(known, slot, Traces::kLibraries, "").key);
    };
    const auto command = [&](Bytes text) {
      return text.empty() ? resp::encode_command({"FUNCTION", "DELETE", each.first})
                          : resp::encode_command({"FUNCTION", "LOAD", "REPLACE", text});
    };
    const Time our_time = std::max(time_in(our_trimmed_, merged), time_in(our_recent, merged));
    const Time their_time = time_in(their_all_, has_);
    const bool is_only_ours = theirs.empty() && their_time == 0 && unrelated_.at(slot) != nullptr &&
                              outdated_.at(slot) == nullptr;
    if (our_time > their_time || is_only_ours) out_.run_all(0, command(ours), our_time);
    if (is_only_ours) continue;
    // If neither side has a trace, the shard that changed the library has another first slot.
    if (our_time != 0 ? their_time != 0 : their_time == 0 && !overflowed_.empty() && !ours.empty())
      data_.set_aside(0, command(our_time > their_time ? theirs : ours));
  }
}

}  // namespace banyan::active

#include "protocols/active/copies/lacked_writes.h"

#include "resp/by_server.h"

namespace banyan::active {

bool LackedWrites::read(const Journal& journal, const KeyName& name, bool has_rivals,
                        std::size_t& work) {
  constexpr std::size_t kFoundPerWork = 16, kBytesPerWork = 256;
  const auto& [database, text] = name;
  if (work == 0) return false;
  auto found = keys_.lower_bound(name);
  if (found == keys_.end() || found->first != name) {
    if (!journal.has_writes(database, text)) return --work, true;
    found = keys_.emplace_hint(found, name, Key{FoldedWrites(has_rivals)});
  }
  Key& key = found->second;
  if (!key.search && key.unread.empty())
    key.search = {journal.last_of(database, text), key.last, UINT64_MAX, journal.first(), database};
  if (key.search) {
    const std::size_t before = key.unread.size();
    const bool has_ended = journal.follow(
        *key.search, std::min(work, SIZE_MAX / kFoundPerWork) * kFoundPerWork, key.unread);
    work -= std::min(work, (key.unread.size() - before) / kFoundPerWork + 1);
    if (!has_ended) return false;
    key.search.reset();
  }
  for (; !key.unread.empty(); key.unread.pop_back()) {
    if (work == 0) return false;
    key.last = key.unread.back();
    --work;
    ++count_;
    if (!journal.is_kept(key.last)) continue;
    const Source& from = source(journal, journal.number_of(key.last));
    const Write write = journal.write_at(key.last, database);
    work -= std::min(work, write.raw.size() / kBytesPerWork);
    if (add(name, key, from, write)) continue;
    key = {.writes = FoldedWrites(has_rivals), .may_fold = false};
    return read(journal, name, has_rivals, work);
  }
  key.unread = std::vector<Journal::Ref>();
  return true;
}

const LackedWrites::Source& LackedWrites::source(const Journal& journal, Journal::Number number) {
  if (source_ && source_->number == number) return *source_;
  Section section = journal.at(number);
  const Cover cover = section.cover().value_or(Cover());
  Slots obsolete = section.obsolete_in(known_);
  const auto site = sites_.find(section.site);
  section.site = site != sites_.end() ? *site : *sites_.emplace(section.site).first;
  section.bytes = {};
  source_ = {number, std::move(section), cover.has_whole_keys, std::move(obsolete)};
  return *source_;
}

// Returns false if the writes to the key must be read again, without folding.
bool LackedWrites::add(const KeyName& name, Key& key, const Source& from, const Write& write) {
  constexpr std::size_t kUnfoldedMax = 2048;
  const Section& section = from.section;
  const Slot slot = store::slot_of(name.second);
  const Dot dot{section.time, section.writer, write.position};
  const Seen* const seen = section.had->at(slot) != nullptr ? known_.at(slot) : nullptr;
  if (seen == nullptr || std::exchange(key.last_dot, dot) == dot) return true;
  std::vector<std::size_t> words(write.is_flush() ? 1 : 0);
  for (const std::size_t i : write.key_words())
    if (write.words[i] == name.second) words.push_back(i);
  if (words.empty()) return true;
  if (seen->has(dot)) return note_shared(key, dot, write), true;
  if (std::exchange(key.origin_section, from.number) != from.number || write.origin.time != 0)
    key.origin = write.origin;
  const Dot origin = first_dot_of(dot, key.origin);
  if (const std::optional<Fold> fold = Fold::in(write)) {
    if (!seen->has(fold->last)) key.writes.add(*fold);
    key.is_whole = key.is_whole || fold->is_split_by(*seen);
    return true;
  }
  if (seen->has(origin)) return note_shared(key, dot, write), true;
  if (write.is_derived()) return true;
  const bool is_whole = from.has_whole_keys && key.origin.writer == 0;
  return std::ranges::all_of(words, [&](std::size_t word) {
    const ReplayedKey::Step step{dot, origin, write.raw, word, section.site, true};
    const Edit edit = word == 0 ? Edit{.action = Edit::Action::remove_key} : read_edit(write, word);
    trace(key, step, edit);
    if (is_whole && from.obsolete.at(slot) != nullptr) return true;
    if (write.words[0] == resp::kDeletionOfEmptied) return key.writes.on_emptied(dot), true;
    key.is_whole = key.is_whole || is_whole;
    note_replayed(key, slot, author_of(section, write, name.second), edit);
    if (edit.is_revival || (edit.removes_key() && edit.is_by_client()))
      key.is_revived = edit.is_revival;
    return key.writes.add(step, write, edit, ++replayed_ > kUnfoldedMax && key.may_fold);
  });
}

// The other site lacks the limits that were read, so it has this write from an author who did too.
void LackedWrites::note_shared(Key& key, const Dot& dot, const Write& write) {
  if (write.is_flush() || write.name == short_name("del") || write.name == short_name("unlink"))
    return;
  key.others.add(dot);
  key.has_concurrent_limit = key.has_concurrent_limit || !key.limits.dots().empty();
}

void LackedWrites::note_replayed(Key& key, Slot slot, const Author& by, const Edit& edit) const {
  if (edit.removes_key()) key.has_concurrent_limit = false;
  if (edit.action != Edit::Action::remove_key && !by.has_seen(key.limits))
    key.has_concurrent_limit = true;
  if (edit.removes_key() || edit.deadline || edit.change == Change::field_deadline ||
      edit.is_expiry) {
    const Seen* const trimmed = trimmed_.at(slot);
    if (!by.has_seen(key.others) || (trimmed != nullptr && !by.has_seen(*trimmed)))
      key.has_concurrent_limit = true;
    key.limits.add(by.dot);
  }
  if (edit.action != Edit::Action::remove_key) key.others.add(by.dot);
}

// The same rules as in Traces, for the key as a whole.
void LackedWrites::trace(Key& key, const ReplayedKey::Step& step, const Edit& edit) {
  if (edit.action == Edit::Action::none || edit.action == Edit::Action::repair) return;
  Time time = step.origin.time;
  std::erase_if(key.traces, [&](const Key::Trace& each) {
    if (each.site != step.site || (step.word != 0 && each.writer != step.origin.writer))
      return false;
    return time = std::max(time, each.time), true;
  });
  if (step.word != 0 && !(edit.is_expiry && edit.action == Edit::Action::remove_key))
    key.traces.push_back({step.site, step.origin.writer, time});
}

Time LackedWrites::last_time(const KeyName& name) const {
  Time time = 0;
  if (const auto found = keys_.find(name); found != keys_.end())
    for (const Key::Trace& each : found->second.traces) time = std::max(time, each.time);
  return time;
}

void LackedWrites::pass_to(const KeyName& name, ReplayedKey& key) {
  const auto found = keys_.find(name);
  if (found == keys_.end()) return;
  found->second.writes.pass_to(name.second, key);
  key.is_whole = key.is_whole || found->second.is_whole;
  key.is_revived = found->second.is_revived;
  key.has_concurrent_limit = found->second.has_concurrent_limit;
}

}  // namespace banyan::active

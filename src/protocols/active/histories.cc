#include "protocols/active/histories.h"

namespace banyan::active {

std::vector<Edit> edits_of(const Write& write, Bytes key) {
  if (write.is_flush()) return {{.action = Edit::Action::remove_key, .key = key}};
  std::vector<Edit> edits;
  for (const std::size_t i : write.key_words())
    if (write.words[i] == key) edits.push_back(read_edit(write, i));
  std::erase_if(edits, [](const Edit& edit) { return edit.action == Edit::Action::none; });
  return edits;
}

std::optional<Bytes> site_of_last(const Journal& journal, unsigned database, Bytes key,
                                  const std::function<bool(const Edit&)>& is_such,
                                  const Progress& known, int writes_max, Bytes only_site) {
  for (Journal::Ref ref = journal.last_of(database, key); writes_max-- > 0 && journal.is_kept(ref);
       ref = journal.before(ref))
    if (const Section section = journal.at(journal.number_of(ref));
        (only_site.empty() || section.site == only_site) && !section.is_in(known) &&
        std::ranges::any_of(edits_of(journal.write_at(ref, database), key), is_such))
      return section.site;
  return std::nullopt;
}

Author author_of(const Section& section, const Write& write, Bytes key) {
  const Seen* const had = section.had->is_one_span_of_all() ? &section.had->spans()[0].seen
                                                            : section.had->at(store::slot_of(key));
  return {section.site, {section.had, had}, {section.time, section.writer, write.position}};
}

// ---- Reading.

bool Histories::serves(const KeyName& name, const Need& need) const {
  const auto found = kept_.find(name);
  if (found == kept_.end()) return false;
  const Kept& kept = found->second;
  return kept.from <= need.from && (!need.list || kept.history.list() != nullptr) &&
         (need.data == nullptr || kept.knows_keyspace);
}

Journal::Number Histories::last_taken(const KeyName& name, const ListHistory& list) const {
  return journal_.last_with(list.taken(), store::slot_of(name.second));
}

// Finds or creates the history, and begins the search for the writes that it has still to read.
Histories::Kept& Histories::open(const KeyName& name, const Need& need) {
  const auto& [database, key] = name;
  if (!serves(name, need)) {
    drop(name);
    const bool has_new_list = need.list && lists_.try_emplace(name).second;
    const auto found = lists_.find(name);
    ListHistory* const list = found != lists_.end() ? &found->second : nullptr;
    const Journal::Number from =
        list != nullptr ? std::min(need.from, last_taken(name, *list)) : need.from;
    kept_.emplace(name, Kept{.history = KeyHistory(database, key, site_, list),
                             .from = from,
                             .first = from,
                             .knows_keyspace = need.data != nullptr});
    kept_until_.emplace(from, name);
    if (has_new_list) {
      bytes_ += list->memory_bytes();
      lists_until_.emplace(need.from, name);
    }
  }
  Kept& kept = kept_.at(name);
  kept.needed = std::min(kept.needed, need.from);
  if (!kept.is_being_read())
    kept.search = {journal_.last_of(database, key), kept.last, need.before, kept.from, database};
  return kept;
}

// Continues the search for about as long as it takes to read `most` writes. Returns false if the
// search has not finished.
bool Histories::find_unread(const KeyName& name, Kept& kept, std::size_t most) {
  constexpr std::size_t kFoundPerRead = 16;
  if (!kept.search) return true;
  if (!journal_.follow(*kept.search, std::min(most, SIZE_MAX / kFoundPerRead) * kFoundPerRead,
                       kept.unread))
    return false;
  kept.search.reset();
  if (kept.last != 0) return true;
  kept_until_.erase({kept.first, name});
  kept.first = kept.unread.empty() ? journal_.end() - 1 : journal_.number_of(kept.unread.back());
  kept_until_.emplace(kept.first, name);
  return true;
}

bool Histories::read(const KeyName& name, Need need, std::size_t most) {
  const auto& [database, key] = name;
  const store::Entry* const entry = need.data != nullptr ? need.data->find(database, key) : nullptr;
  Findings earlier;
  for (bool goes_on = true; goes_on;) {
    const auto found = kept_.find(name);
    // More writes may have arrived since an unfinished read began, so another pass follows it.
    goes_on = found != kept_.end() && found->second.is_being_read();
    Kept& kept = open(name, need);
    if (!find_unread(name, kept, most)) return false;
    kept.history.set_shown_type(entry != nullptr ? std::optional(type_of(*entry)) : std::nullopt);
    for (; !kept.unread.empty(); kept.unread.pop_back()) {
      if (most-- == 0) return false;
      kept.last = kept.unread.back();
      const Write write = journal_.write_at(kept.last, database);
      if (kept.history.list() == nullptr && is_list_write(write)) {
        goes_on = need.list = true;
        break;
      }
      const Author by = author_of(journal_.at(journal_.number_of(kept.last)), write, key);
      if (by.had == nullptr || by.dot == kept.last_dot) continue;
      for (const Edit& edit : edits_of(write, key)) take(kept, write, edit, by, true, earlier);
      earlier.repairs.clear();
    }
    kept.unread = std::vector<Journal::Ref>();
  }
  return true;
}

void Histories::take(const KeyName& name, const Need& need, const Write& write, const Edit& edit,
                     const Author& by, Findings& found) {
  kept_.at(name).last = need.before;
  take(kept_.at(name), write, edit, by, need.data == nullptr, found);
}

void Histories::take(Kept& kept, const Write& write, const Edit& edit, const Author& by,
                     bool is_shown, Findings& found) {
  const ListHistory* const list = kept.history.list();
  if (list != nullptr) bytes_ -= list->memory_bytes();
  kept.history.take(write, edit, by, is_shown, found);
  if (list != nullptr) bytes_ += list->memory_bytes();
  kept.last_dot = by.dot;
  ++kept.writes;
  bytes_ -= std::exchange(kept.bytes, sizeof(Kept) + 512 + kept.history.memory_bytes());
  bytes_ += kept.bytes;
}

// ---- Dropping histories.

// A lagging site occasionally needs much of a history, so the decision to drop it is based on many
// writes. When histories take half of the backlog, those of moderate length are dropped, and read
// again for each write.
void Histories::release(const KeyName& name) {
  constexpr std::size_t kWritesBetweenMin = 256, kBytesAlwaysAllowed = 32 * 1024 * 1024;
  Kept& kept = kept_.at(name);
  const bool is_short_of_memory =
      bytes_ > std::max(journal_.shelf().limit() / 2, kBytesAlwaysAllowed);
  if (kept.writes < (is_short_of_memory ? kWritesBetweenMin : kWritesMin)) return drop(name);
  if (kept.writes < kept.judged_at) return;
  const Journal::Number needed = std::exchange(kept.needed, UINT64_MAX);
  kept.judged_at = kept.writes + std::max(kept.writes / 4, kWritesBetweenMin);
  if (kept.writes > kWritesBetweenMin &&
      (journal_.end() - needed) * 2 < journal_.end() - kept.first)
    drop(name);
}

void Histories::drop(const KeyName& name) {
  auto dropped = kept_.extract(name);
  if (dropped.empty()) return;
  bytes_ -= dropped.mapped().bytes;
  kept_until_.erase({dropped.mapped().first, dropped.key()});
  if (dropped.mapped().writes < kWritesMin) return;
  garbage_.bytes += dropped.mapped().bytes;
  garbage_.all.push_back(std::make_shared<decltype(dropped)>(std::move(dropped)));
}

bool Histories::after_trim(const Progress& trimmed) {
  const auto is_due = [&](const auto& until) {
    return !until.empty() && (until.begin()->first < journal_.first() || journal_.empty());
  };
  garbage_ = {};
  bool has_undone = false;
  while (is_due(kept_until_)) {
    const KeyName name = kept_until_.begin()->second;
    has_undone = has_undone || kept_.at(name).is_being_read();
    drop(name);
  }
  std::vector<KeyName> due;
  while (is_due(lists_until_))
    due.push_back(std::move(lists_until_.extract(lists_until_.begin()).value().second));
  for (const KeyName& name : due) {
    ListHistory& list = lists_.at(name);
    const Seen* const seen = trimmed.at(store::slot_of(name.second));
    // This site's own revival must be taken before the expiry that it answers is put to rest. A
    // history that ends here cannot go on, because the writes that follow it may be trimmed too.
    if (list.has_lapses() && !journal_.empty() && seen != nullptr && !seen->has(list.taken())) {
      (void)journal_.index(journal_.end());
      (void)read(name, {.from = journal_.first(), .list = true});
      drop(name);
    }
    const std::size_t bytes = list.memory_bytes(), parts = garbage_.all.size();
    bytes_ -= bytes;
    const bool has_ended = seen != nullptr && !list.rest(*seen, garbage_.all);
    if (garbage_.all.size() > parts) garbage_.bytes += bytes - list.memory_bytes();
    if (has_ended) {
      drop(name);
      lists_.erase(name);
      continue;
    }
    bytes_ += list.memory_bytes();
    lists_until_.emplace(last_taken(name, list), name);
  }
  return !has_undone;
}

void Histories::replace(const Slots& slots, Lists lists) {
  kept_.clear();
  kept_until_.clear();
  lists_until_.clear();
  bytes_ = 0;
  std::erase_if(lists_, [&](const auto& list) {
    return slots.at(store::slot_of(list.first.second)) != nullptr;
  });
  lists_.merge(lists);
  for (const auto& [name, list] : lists_) {
    lists_until_.emplace(last_taken(name, list), name);
    bytes_ += list.memory_bytes();
  }
}

}  // namespace banyan::active

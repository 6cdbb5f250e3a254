#include "protocols/active/parked_data.h"

#include "base/number.h"
#include "base/take_until.h"

namespace banyan::active {

namespace {

constexpr std::size_t kBytesAtOnce = 64 * 1024;

UnixMs deadline_of(const Write& parking) {
  Bytes content = parking.note->content;
  return parse_int(take_until(content, '=')).value_or(kNoExpiry);
}

// A merge without a section marks the commands that follow as an outcome, so they are no writes.
void add_outcome(Block& outcome, Block& out) {
  if (outcome.empty()) return;
  out.note(0, Note::merged, {});
  out.add(outcome);
}

}  // namespace

bool is_begun_here(const Journal& journal, Bytes site, const Progress& known, unsigned database,
                   Bytes key, int writes_max) {
  for (Journal::Ref ref = journal.last_of(database, key); writes_max > 0 && journal.is_kept(ref);
       --writes_max, ref = journal.before(ref)) {
    const Section section = journal.at(journal.number_of(ref));
    if (section.is_in(known)) break;
    Writes writes = journal.writes_from(ref, database);
    if (std::ranges::any_of(edits_of(*writes.next(), key), &Edit::begins_key))
      return section.site == site;
  }
  return false;
}

bool ParkedData::is_indexed() { return journal_.index(journal_.end(), kBytesAtOnce); }

// Data that are at rest need not be put back for a write that removes them.
bool ParkedData::restore_for(const Section& section, Block& out) {
  if (journal_.parkings().empty()) return true;
  if (!is_indexed()) return false;
  const auto known = passed.find(section.site);
  const UnixMs from = known != passed.end() ? known->second : 0;
  Block outcome(out.data());
  Writes writes(section);
  while (const Write* const write = writes.next()) {
    const Write::Keys keys =
        write->is_message() || write->is_local() ? Write::Keys() : write->keys();
    for (std::size_t i = keys.first; i != 0 && i < write->words.size(); i += keys.step)
      if (const Bytes key = write->words[i];
          journal_.last_of(write->database + Journal::kParked, key) != 0 &&
          (journal_.last_of(write->database, key) != 0 || !read_edit(*write, i).removes_key()))
        restore({write->database, std::string(key)}, outcome, UINT64_MAX, from);
  }
  return add_outcome(outcome, out), true;
}

bool ParkedData::restore_early(const Progress& stable, UnixMs final_before, Data& data) {
  const std::deque<Journal::Number>& numbers = journal_.parkings();
  for (std::size_t bytes = 0; bytes < kBytesAtOnce; ++checked_until_) {
    const auto next = std::ranges::lower_bound(numbers, checked_until_);
    if (next == numbers.end() || !journal_.at(*next).is_in(stable)) return false;
    if (!is_indexed()) break;
    const Section section = journal_.at(checked_until_ = *next);
    std::set<KeyName> names;
    Writes writes(section);
    while (const Write* const write = writes.next())
      if (write->is_parking() && write->keys().first != 0 && deadline_of(*write) >= final_before)
        names.emplace(write->database, write->words[1]);
    bytes += section.bytes.size();
    for (const KeyName& name : names) restore_apart(name, data);
  }
  return true;
}

void ParkedData::restore_apart(const KeyName& name, Data& data) {
  if (journal_.parkings().empty()) return;
  (void)journal_.index(journal_.end());
  Block outcome(data), out(data);
  restore(name, outcome);
  add_outcome(outcome, out);
  out.commit();
}

// The expiries are read from the last one back, each after the writes that follow it.
void ParkedData::restore(const KeyName& name, Block& out, Journal::Ref end, UnixMs from) {
  const auto& [database, key] = name;
  const Journal::Ref last = journal_.last_of(database + Journal::kParked, key);
  const auto known = read_until_.find(name);
  const Journal::Ref until = known != read_until_.end() ? known->second : 0;
  Journal::Ref later = journal_.last_of(database, key);
  std::set<Bytes> written;
  bool is_written = false, is_removed = false, has_fields = false;
  std::optional<UnixMs> deadline;
  for (Journal::Ref ref = last; ref > until && journal_.is_kept(ref); ref = journal_.before(ref)) {
    Writes parkings = journal_.writes_from(ref, database);
    const Write& parking = *parkings.next();
    if (!parking.is_parking() || parking.words[1] != key) continue;
    Lifetime parked{key};
    if (ref == last && parking.words.size() > 2 && deadline_of(parking) < from) return;
    if (parking.words.size() > 2) parked.field = parking.words[2];
    has_fields = has_fields || parked.field;
    for (; later > ref && !is_removed; later = journal_.before(later)) {
      Writes writes = journal_.writes_from(later, database);
      for (const Edit& edit : edits_of(*writes.next(), key)) {
        is_written = true;
        is_removed = is_removed || edit.removes_key() || edit.begins_key;
        for (const Edit::Cell& cell : edit.cells) written.insert(cell.name);
      }
    }
    Journal::Chain without_writes{0, ref, end, journal_.first(), database};
    std::vector<Journal::Ref> flushes;
    (void)journal_.follow(without_writes, 0, flushes);
    if (is_removed || !flushes.empty()) break;
    const Author by = author_of(journal_.at(journal_.number_of(ref)), parking, key);
    if (by.had == nullptr || parked.deadline_in(out.data().find(database, key)) ||
        (parked.field ? written.contains(*parked.field) : is_written) ||
        journal_.unseen_by(parking, by, later, journal_.first()) != Journal::Unseen::none)
      continue;
    const Bytes content = parking.note->content;
    out.run_all(database, content.substr(content.find('=') + 1));
    // A hash that has lost its last field has no value, so it gets its deadline with the fields.
    if (!parked.field && !deadline) deadline = deadline_of(parking);
  }
  if (deadline) out.set_deadline(database, key, *deadline);
  if (has_fields || is_written) read_until_[name] = last;
}

void ParkedData::after_trim() {
  if (journal_.parkings().empty()) read_until_.clear();
}

}  // namespace banyan::active

#include "protocols/active/parked_data.h"

#include "base/number.h"
#include "base/take_until.h"

namespace banyan::active {

namespace {

constexpr std::size_t kReadBytesAtOnce = 64 * 1024;

UnixMs deadline_of(const Write& parking) {
  Bytes content = parking.note->content;
  return parse_int(take_until(content, '=')).value_or(kNoExpiry);
}

// A merge without a section marks the commands that follow as an outcome, so they are no writes.
void add_outcome(Block& outcome, Block& out) {
  if (!outcome.empty()) out.note(0, Note::merged, {});
  out.add(outcome);
}

}  // namespace

// Data that are at rest need not be put back for a write that removes them. Parking a field counts
// as a write, so that the site which has parked last needs none of the fields.
bool ParkedData::restore_for(const Section& section, Block& out) {
  if (journal_.parkings().empty()) return read_until_.clear(), true;
  if (!journal_.index(journal_.end(), kReadBytesAtOnce)) return false;
  Block outcome(out.data());
  for (const Write& write : Writes(section)) {
    if (write.is_final() || (write.is_parking() && write.words.size() <= 2)) continue;
    for (const std::size_t i : write.key_words())
      if (const Bytes key = write.words[i];
          journal_.last_of(write.database + Journal::kParked, key) != 0 &&
          (journal_.last_of(write.database, key) != 0 || !read_edit(write, i).removes_key()))
        restore({write.database, std::string(key)}, outcome, UINT64_MAX, section.site);
  }
  return add_outcome(outcome, out), true;
}

bool ParkedData::restore_early(const Progress& stable, UnixMs final_before, Data& data) {
  const std::deque<Journal::Number>& numbers = journal_.parkings();
  for (std::size_t bytes = 0; bytes < kReadBytesAtOnce; ++checked_until_) {
    const auto next = std::ranges::lower_bound(numbers, checked_until_);
    if (next == numbers.end() || !journal_.at(*next).is_in(stable)) return false;
    if (!journal_.index(journal_.end(), kReadBytesAtOnce)) break;
    const Section section = journal_.at(checked_until_ = *next);
    std::set<KeyName> names;
    for (const Write& write : Writes(section))
      if (write.is_parking() && write.keys().first != 0 && deadline_of(write) >= final_before)
        names.emplace(write.database, write.words[1]);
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
void ParkedData::restore(const KeyName& name, Block& out, Journal::Ref end, Bytes writer) {
  const auto& [database, key] = name;
  const Journal::Ref last = journal_.last_of(database + Journal::kParked, key);
  const Journal::Ref until = read_until_.contains(name) ? read_until_.at(name) : 0;
  const UnixMs from = passed.contains(writer) ? passed.find(writer)->second : 0;
  const store::Entry* const entry = out.data().find(database, key);
  Journal::Ref later = journal_.last_of(database, key);
  std::set<Bytes> written;
  std::map<std::optional<Bytes>, Write> found;  // by field, so the key as a whole comes first
  bool is_removed = false, is_needed = entry == nullptr;
  for (Journal::Ref ref = last; ref > until && journal_.is_kept(ref); ref = journal_.before(ref)) {
    const Write parking = journal_.write_at(ref, database);
    if (!parking.is_parking() || parking.words[1] != key) continue;
    const Author by = author_of(journal_.at(journal_.number_of(ref)), parking, key);
    const auto field = parking.words.size() > 2 ? std::optional(parking.words[2]) : std::nullopt;
    if (ref == last && field && entry != nullptr && by.site == writer) return;
    is_needed = is_needed || (field && deadline_of(parking) >= from);
    if (!is_needed && by.site == site_) return;
    for (; later > ref && !is_removed; later = journal_.before(later))
      for (const Edit& edit : edits_of(journal_.write_at(later, database), key)) {
        is_removed = is_removed || edit.removes_key() || edit.begins_key;
        for (const Edit::Cell& cell : edit.cells) written.insert(cell.name);
      }
    Journal::Chain without_writes{0, ref, end, journal_.first(), database};
    std::vector<Journal::Ref> flushes;
    (void)journal_.follow(without_writes, 0, flushes);
    if (is_removed || !flushes.empty()) break;
    if (by.had != nullptr && (field ? !written.contains(*field) : written.empty()) &&
        journal_.unseen_by(parking, by, later, journal_.first()) == Journal::Unseen::none)
      found.emplace(field, parking);
  }
  if (!written.empty() || (!found.empty() && found.rbegin()->first)) read_until_[name] = last;
  const bool is_of_key = entry == nullptr && found.contains(std::nullopt);
  for (const auto& [field, parking] : found)
    if (!Lifetime{key, field}.deadline_in(out.data().find(database, key)))
      out.run_all(database, parking.note->content.substr(parking.note->content.find('=') + 1));
  // A hash that has lost its last field has no value, so it gets its deadline after the fields.
  if (is_of_key) out.set_deadline(database, key, deadline_of(found.begin()->second));
}

}  // namespace banyan::active

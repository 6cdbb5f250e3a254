// How a Merge answers expiries, and keeps expired data from returning (expiry.h).
#include "data/values/hash_value.h"
#include "protocols/active/merge.h"

namespace banyan::active {

// A write that begins a key or field anew must not give its lifetime to data that have expired here
// and that its author never had. Returns those data, which must be removed first.
std::optional<Lifetime> Merge::expired_before(const Write& write, const Run& run) const {
  if (!run.answers_expiries || !run.lacks || write.note || write.words.size() < 2)
    return std::nullopt;
  const bool is_set = write.name == short_name("set");
  const Beginning marked = beginning_in(write.words[0]);
  const std::size_t word = write.keys().first;
  if (word == 0 || (!is_set && marked == Beginning::none && write.name != short_name("hset")))
    return std::nullopt;
  const Bytes key = write.words[word];
  const UnixMs now = run.out->data().now();
  const store::Entry* const entry = run.out->data().find(write.database, key);
  if (entry == nullptr) return std::nullopt;
  std::optional<Lifetime> expired;
  if (entry->is_expired(now)) {
    if (is_set || marked == Beginning::key) expired = {key};
  } else if (type_of(*entry) == Type::hash &&
             has_passed(values::HashView(entry->body()).soonest_expiry(), now)) {
    const Edit edit = read_edit(write, word);
    for (const Edit::Cell& cell : edit.cells)
      if (const Lifetime field{key, cell.name};
          edit.type == Type::hash && has_passed(field.deadline_in(entry).value_or(kNoExpiry), now))
        expired = field;
  }
  return expired && !waiting_.contains({write.database, std::string(key)}) ? expired : std::nullopt;
}

// Returns true if the section must wait for an expiry, which is then the answer.
bool Merge::expire_first(Run& run) const {
  if (!run.answers_expiries || !run.lacks) return false;
  Writes writes(run.section);
  const Write* const first = writes.next();
  const auto expired = first != nullptr ? expired_before(*first, run) : std::nullopt;
  if (!expired) return false;
  const store::Entry* const entry = run.out->data().find(first->database, expired->key);
  run.taken.answers.emplace_back(first->database, expired->expiry_command(*entry));
  return run.taken.is_busy = true;
}

// A site whose clock is ahead must not end a lifetime for the others merely to free its memory. If
// a client has written the key there, the expiry stands, or a difference of a millisecond could
// carry the count of a rate limiter from each period into the next.
bool Merge::is_early(const Write& write, const Edit& expiry, const Run& run) {
  const Bytes rest(write.raw.end(), run.section.bytes.end());
  Writes writes(rest, write.database, 0);
  const Write* next = writes.next();
  while (next != nullptr && next->keys().first != 0 &&
         !read_edit(*next, next->keys().first).is_by_client())
    next = writes.next();
  return next == nullptr || std::ranges::count(next->words, expiry.key) == 0;
}

// If the write is an expiry that must not take effect, this adds a revival to the answers, and
// returns true. `history` is null if the key has no writes that the author had not seen.
bool Merge::revive(const Write& write, const KeyHistory* history, Run& run) {
  if (!run.answers_expiries || !write.note || write.note->kind != Note::below ||
      write.words.size() < 2)
    return false;
  Data& data = run.out->data();
  const store::Entry* const entry = data.find(write.database, write.words[1]);
  if (entry == nullptr || entry->is_expired(data.now())) return false;
  const Edit edit = read_edit(write, 1);
  if (!edit.expired_at || write.words.size() != (edit.removes_key() ? 2 : 3)) return false;
  const Lifetime lifetime = Lifetime::of(edit);
  const std::optional<UnixMs> deadline = lifetime.deadline_in(entry);
  if (!deadline || has_passed(*deadline, data.now())) return false;
  const Author by = author_of(run.section, write, edit.key);
  if (!(history != nullptr && history->is_renewed(edit, by, data.now())) &&
      !(deadline == edit.expired_at && is_early(write, edit, run)))
    return false;
  run.taken.answers.emplace_back(write.database, lifetime.revival_command(*entry, by.dot));
  return true;
}

// ---- Recalling data.

// In a replay, an expiry cannot be answered at once, so it too can be outlived when it is taken.
void Merge::note_outlived(const KeyName& name, const Edit& edit, Run& run) {
  const bool is_of_fields =
      edit.change == Change::field_deadline || edit.action == Edit::Action::remove;
  if (!answers_expiries ||
      !(edit.deadline || edit.expired_at || edit.change == Change::field_deadline))
    return;
  for (const Edit::Cell& cell : edit.cells)
    if (const auto field = is_of_fields ? std::optional(cell.name) : std::nullopt;
        histories_.at(name).find_outlived(field, run.out->data().now()))
      run.outlived.emplace(name, field);
}

// Returns the revivals. Each has the value as it is after all recalls, because its author has seen
// the earlier ones.
Merge::Answers Merge::recall(Run& run) {
  Data& data = run.out->data();
  std::set<KeyName> answered;
  for (const auto& [database, commands] : run.cover ? Answers() : run.taken.answers)
    answered.emplace(database, Writes(commands, 0, 0).next()->words[1]);
  std::vector<std::tuple<unsigned, Lifetime, Dot>> recalled;
  for (const auto& [name, field] : run.outlived) {
    if (answered.contains(name)) continue;
    Histories::Need need{.from = run.window.context, .data = &data};
    (void)histories_.read(name, need);
    const std::optional<KeyHistory::Dropped> expiry =
        histories_.at(name).find_outlived(field, data.now());
    if (!expiry) continue;
    const Lifetime lifetime{name.second, field};
    const std::string revival =
        lifetime.revival_command(expiry->value, expiry->deadline, expiry->by.dot);
    need.list = is_list_write(*Writes(revival, 0, 0).next());
    (void)histories_.read(name, need);
    histories_.at(name).recall(*expiry, revival, *run.out);
    histories_.drop(name);
    recalled.emplace_back(name.first, lifetime, expiry->by.dot);
    if (!field) answered.insert(name);
  }
  Answers revivals;
  for (const auto& [database, lifetime, expiry] : recalled)
    if (const store::Entry* const entry = data.find(database, lifetime.key);
        lifetime.deadline_in(entry))
      revivals.emplace_back(database, lifetime.revival_command(*entry, expiry));
  return revivals;
}

}  // namespace banyan::active

// How a Merge answers expiries, and keeps expired data from returning (expiry.h).
#include "data/values/hash_value.h"
#include "protocols/active/merge.h"

namespace banyan::active {

// A local expiry runs only if the key is missing, or if it parks exactly what has expired here too.
// The data of a final one can be alive here only if a clock has been set back. They then end too.
Merge::Handling Merge::take_local(const Write& write, Run& run) {
  if (write.keys().first == 0) return Handling::done;
  if (write.is_parking()) (void)journal_.add(write, write.words[1]);
  if (run.out == nullptr || waits(write, write.words[1])) return Handling::done;
  const store::Entry* const entry = run.out->data().find(write.database, write.words[1]);
  if (entry == nullptr) return Handling::as_it_is;
  const Edit edit = read_edit(write, 1);
  if (!edit.is_expiry || !run.may_answer) return Handling::done;
  const Lifetime ended = Lifetime::of(edit);
  const bool is_over = has_passed(ended.deadline_in(entry).value_or(0), run.out->data().now());
  if (write.is_parking() && is_over && has_seen_all(write, edit.key, run))
    return Handling::as_it_is;
  if (write.is_parking() || is_over) return Handling::done;
  const auto is_new = [&](const Edit& each) {
    return each.begins_key || each.removes_key() || each.is_revival ||
           (each.begins_cells &&
            std::ranges::count(each.cells, ended.field, &Edit::Cell::name) > 0);
  };
  if (!run.lacks ||
      !site_of_last(journal_, write.database, edit.key, is_new, *run.section.had, INT32_MAX))
    run.taken.answers.emplace_back(write.database, ended.expiry_command(0));
  return Handling::done;
}

// The author of this write has seen all others. If it has found its key or field missing, then what
// this site still has under that name has expired.
Merge::Handling Merge::begin_anew(const Write& write, const Run& run, Handling otherwise) {
  const Beginning marked = ended_by(write);
  const bool is_nx =
      write.name == short_name("setnx") || write.name == short_name("msetnx") ||
      (write.name == short_name("set") && write.words.size() > 3 &&
       std::ranges::count(std::span(write.words).subspan(3), short_name("nx"), short_name) > 0);
  if (run.out == nullptr || (marked == Beginning::none && !is_nx)) return otherwise;
  Block& out = *run.out;
  bool has_removed = false;
  for (const std::size_t i : write.key_words()) {
    Lifetime ended{write.words[i]};
    if (marked == Beginning::field && write.words.size() > 2) ended.field = write.words[2];
    const store::Entry* const entry = out.data().find(write.database, ended.key);
    if (!ended.deadline_in(entry)) continue;
    const UnixMs deadline = ended.field ? entry->expiry() : kNoExpiry;
    out.run(write.database,
            ended.field ? Command{"hDEL", ended.key, *ended.field} : Command{"dEL", ended.key});
    if (ended.field) {
      out.run_all(write.database, write.raw);
      return out.set_deadline(write.database, ended.key, deadline), Handling::done;
    }
    has_removed = true;
  }
  return has_removed ? (out.run_all(write.database, write.raw), Handling::done) : otherwise;
}

// A write that ends or begins a key or field leaves what its author had not seen. If this site has
// added such data, and they have expired, they must not get a new lifetime. Returns the expiries
// that remove them first. The data of other sites are left to those, which may have merged in time.
std::string Merge::expiries_before(const Write& write, const Run& run) {
  const std::size_t word = write.is_message() || write.is_local() ? 0 : write.keys().first;
  if (!run.may_answer || !run.lacks || word == 0) return "";
  const store::Entry* const entry = run.out->data().find(write.database, write.words[word]);
  if (entry == nullptr) return "";
  const bool has_fields = type_of(*entry) == Type::hash &&
                          values::HashView(entry->body()).soonest_expiry() != kNoExpiry;
  const UnixMs of_key =
      waits(write, entry->key())
          ? histories_.at({write.database, std::string(entry->key())}).deadline_of(*entry)
          : entry->expiry();
  if (of_key == kNoExpiry && !has_fields) return "";
  const Edit edit = read_edit(write, word);
  // The author's clock may be slightly ahead.
  const UnixMs now = std::max(run.out->data().now(), edit.expired_at.value_or(0) + 1);
  std::string expiries;
  const auto expire = [&](const Lifetime& lifetime, UnixMs deadline) {
    if (has_passed(deadline, now)) expiries += lifetime.expiry_command(deadline);
  };
  if (edit.begins_key || (edit.is_expiry && edit.removes_key())) expire({edit.key}, of_key);
  if (expiries.empty() && edit.type == Type::hash && (edit.begins_cells || edit.is_expiry))
    for (const Edit::Cell& cell : edit.cells)
      expire({edit.key, cell.name},
             Lifetime{edit.key, cell.name}.deadline_in(entry).value_or(kNoExpiry));
  return !expiries.empty() && site_of_last(journal_, write.database, edit.key, &Edit::is_addition,
                                           *run.section.had, 1024, histories_.site())
             ? expiries
             : "";
}

bool Merge::has_seen_all(const Write& write, Bytes key, const Run& run) const {
  const Author by = author_of(run.section, write, key);
  return by.had != nullptr && journal_.unseen_by(write, by, journal_.last_of(write.database, key),
                                                 run.window.unseen) == Journal::Unseen::none;
}

// If the write is an expiry of renewed data, this adds a revival to the answers and returns true.
// Each revival repeats the whole value, so a large one is not revived again for the next expiry.
bool Merge::revive(const Write& write, const Edit& edit, const KeyName& name, Run& run) {
  constexpr std::size_t kRepeatedBytesMax = 4096, kSamples = 5;
  if (run.out == nullptr || !edit.expired_at || write.words.size() != (edit.removes_key() ? 2 : 3))
    return false;
  Data& data = run.out->data();
  const Lifetime lifetime = Lifetime::of(edit);
  const Author by = author_of(run.section, write, edit.key);
  if (!histories_.at(name).is_renewed(edit, by, data.now())) return false;
  const bool is_repeated = !lifetime.field && histories_.at(name).is_revived_behind(by);
  const store::Entry* entry = data.find(write.database, edit.key);
  const bool is_too_large = is_repeated && entry != nullptr && !entry->is_expired(data.now()) &&
                            entry->memory_bytes(kSamples) > kRepeatedBytesMax;
  if (!is_too_large && waiting_.contains(name)) show(name, *run.out, run.taken.answers);
  entry = data.find(write.database, edit.key);
  const std::optional<UnixMs> deadline = lifetime.deadline_in(entry);
  if (!deadline || entry->is_expired(data.now()) || has_passed(*deadline, data.now())) return false;
  if (run.may_answer && !is_too_large) {
    run.taken.answers.emplace_back(write.database, lifetime.revival_command(*entry, by.dot));
    return true;
  }
  if (!is_repeated) data.set_aside(write.database, lifetime.value_in(*entry));
  data.on_conflict({is_repeated ? Conflict::Kind::value : Conflict::Kind::uncertain,
                    write.database,
                    edit.key,
                    {lifetime.field.value_or("")}});
  return false;
}

}  // namespace banyan::active

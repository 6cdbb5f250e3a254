// How a Merge handles FLUSHDB and FLUSHALL, which count as a removal of each key.
#include "data/persist/value_commands.h"
#include "protocols/active/merge.h"
#include "resp/request_writer.h"

namespace banyan::active {

namespace {

// Elements that are sampled to estimate the size of a collection.
constexpr std::size_t kSizeSamples = 5;

// Returns the commands that create a key. The result is empty if the key is missing, or too large
// to be compared in one step.
std::string commands_if_small(const store::Entry* entry) {
  constexpr std::size_t kBytesMax = 1024 * 1024;
  std::string commands;
  if (entry != nullptr && entry->memory_bytes(kSizeSamples) <= kBytesMax)
    persist::append_as_commands(commands, *entry);
  return commands;
}

// A database of `keys` keys must be reduced to the survivors. Returns true if flushing it and
// writing the survivors again logs fewer bytes than deleting every other key.
bool is_cheaper_to_write(std::span<const store::Entry* const> survivors, std::size_t keys) {
  constexpr std::size_t kDeletionBytes = 32;
  std::size_t bytes = 0;
  for (const store::Entry* const entry : survivors) bytes += entry->memory_bytes(kSizeSamples);
  return bytes < (keys - survivors.size()) * kDeletionBytes;
}

// Adds the keys that `section` writes, and that a flush of these slots concerns.
void add_flushed_keys(const Section& section, const Write& flush, const Slots& slots,
                      std::set<KeyName>& names) {
  for (const Write& write : Writes(section)) {
    if (flush.name == short_name("flushdb") && write.database != flush.database) continue;
    if (write.is_local()) continue;
    for (const std::size_t i : write.key_words())
      if (slots.at(store::slot_of(write.words[i])) != nullptr)
        names.emplace(write.database, write.words[i]);
  }
}

}  // namespace

// The merge of a removal deletes the key and writes the surviving part again. If the key then holds
// what it held before, those commands are left out of the log.
void Merge::flush_key(const Write& flush, Bytes key, Journal::Ref ref, Run& run) {
  if (run.out != nullptr) parked_.restore({flush.database, std::string(key)}, *run.out, ref);
  // A key that has only SETs keeps its value if the author of the flush had not seen the latest.
  const Author by = author_of(run.section, flush, key);
  const std::optional<LatestSet> latest =
      latest_set(journal_.rival_sets(journal_.last_of(flush.database, key), run.window.context,
                                     flush.database, ref),
                 flush.database, key);
  if (latest && by.had != nullptr && !by.has_seen(latest->dot)) return;
  const Edit removal{.action = Edit::Action::remove_key, .key = key};
  if (run.out == nullptr) return merge(flush, removal, ref, run);
  Block& out = *run.out;
  const std::size_t repairs = repairs_.size();
  const std::string before = commands_if_small(out.data().find(flush.database, key));
  Block outcome(out.data());
  run.out = &outcome;
  merge(flush, removal, ref, run);
  finish(outcome, run.taken.answers);
  run.out = &out;
  if (before.empty() || repairs != repairs_.size() ||
      before != commands_if_small(out.data().find(flush.database, key)))
    out.add(outcome);
}

void Merge::take_flush(const Write& write, Journal::Ref ref, bool has_all_slots, Run& run) {
  if (run.out != nullptr) finish(*run.out, run.taken.answers);
  // If the author has flushed before, and has received nothing from other sites since, only the
  // keys that were written in between can change.
  const std::optional<Journal::Number> earlier = journal_.repeated_flush(ref);
  const bool repeats = earlier && *earlier > run.window.unseen &&
                       journal_.end() - *earlier < *earlier - run.window.unseen;
  const Progress& had = *run.section.had;
  std::set<KeyName> unseen;
  for (auto number = repeats ? *earlier : run.window.unseen; number < journal_.end(); ++number) {
    const Section other = journal_.at(number);
    if (repeats || (other.writer != run.section.writer && !other.lacking_in(had).only(had).empty()))
      add_flushed_keys(other, write, had, unseen);
  }
  Write in_database = write;
  for (const auto& [database, key] : unseen) {
    in_database.database = database;
    flush_key(in_database, key, ref, run);
  }
  if (repeats || run.out == nullptr) return;
  Data& data = run.out->data();
  for (unsigned database = 0; database < data.keyspace().database_count(); ++database) {
    if (write.name == short_name("flushdb") && database != write.database) continue;
    if (data.keyspace().database(database).size() == 0) continue;
    std::vector<const store::Entry*> survivors;
    for (const auto& [number, key] : unseen)
      if (const store::Entry* const entry = number == database ? data.find(number, key) : nullptr)
        survivors.push_back(entry);
    std::string commands;
    if (has_all_slots &&
        is_cheaper_to_write(survivors, data.keyspace().database(database).size())) {
      resp::append_command(commands, {"FLUSHDB", "ASYNC"});
      for (const store::Entry* const entry : survivors)
        persist::append_as_commands(commands, *entry);
    } else {
      const auto remove_if_seen = [&](const store::Entry& entry) {
        if (!unseen.contains({database, std::string(entry.key())}))
          resp::append_command(commands, {"DEL", entry.key()});
      };
      has_all_slots ? data.keyspace().for_each(database, remove_if_seen)
                    : data.for_each(database, had, remove_if_seen);
    }
    run.out->run_all(database, commands);
  }
}

}  // namespace banyan::active

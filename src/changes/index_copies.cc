#include "changes/index_copies.h"

#include <fmt/core.h>

#include "base/amounts.h"
#include "base/number.h"
#include "resp/info_text.h"
#include "search/schema/changes.h"

namespace banyan::changes {
namespace {

search::Words creation_of(const std::string& name, search::Definition definition, bool scans) {
  if (scans) definition.skips_scan = false;
  search::Words words = definition.words();
  words.insert(words.begin(), {"FT.CREATE", name});
  return words;
}

// Fields that only the source has are no conflict, because FT.ALTER adds them.
bool are_in_conflict(search::Definition theirs, const search::Definition& ours) {
  theirs.skips_scan = ours.skips_scan;
  return !theirs.has_options_of(ours) ||
         std::ranges::any_of(theirs.fields, [&](const search::Field& field) {
           const search::Field* const same = ours.find(field.name);
           return same == nullptr || *same != field;
         });
}

}  // namespace

// The drops in a snapshot may be old, and concern an index that the target has made itself since.
void IndexCopies::add(const Command& command, bool is_in_snapshot, RedisBatch& batch) {
  if (has_given_up_) return;
  search::Catalog& seen = seen_[command.database];
  const Result<search::Catalog> change = search::plan_replayed_change(seen, command.words);
  if (!change)
    return owner_.on_difference("the definition of an index cannot be copied: " +
                                change.error().describe());
  const auto send = [&](const search::Words& words) {
    batch.add_own(command.database, search::views_of(words));
  };
  for (const auto& [name, entry] : change->entries()) {
    if (entry.is_dropped() && !is_in_snapshot) {
      owner_.on_notice(
          fmt::format("the source has dropped the index or alias {}, so the target "
                      "drops it too",
                      resp::quoted(name)));
      // After a restart, it is unknown which of the two the name was.
      const search::Catalog::Entry* const before = seen.find(name);
      send({"FT.ALIASDEL", name});  // first, or the next command would drop the index of an alias
      if (before == nullptr || !before->target) send({"FT.DROPINDEX", name});
    }
    if (entry.definition == nullptr) continue;
    // The target sees none of the source's queries, so it must not drop an idle index by itself.
    const auto copy = std::make_shared<search::Definition>(*entry.definition);
    copy->idle_seconds_max = 0;
    defined_[{command.database, name}] = copy;
    send({"FT.ALIASDEL", name});
    send(creation_of(name, *copy, is_in_snapshot));
    if (!is_in_snapshot && entry.alterations == nullptr) continue;
    for (const search::Field& field : entry.definition->fields) {
      search::Words words = field.words();
      words.insert(words.begin(), {"FT.ALTER", name, "SCHEMA", "ADD"});
      send(words);
    }
  }
  for (const auto& [name, entry] : change->entries())
    if (entry.target) send({"FT.ALIASUPDATE", name, *entry.target});
  for (const search::Words& words : change->word_lists().as_commands(!is_in_snapshot)) send(words);
  seen.merge(*change);
}

void IndexCopies::give_up(Bytes refusal) {
  if (!std::exchange(has_given_up_, true))
    owner_.on_notice(fmt::format(
        "the definitions of search indexes are not copied, because the target refuses them ({})",
        refusal));
}

std::set<std::int64_t> IndexCopies::databases_of(const Batch& batch) const {
  constexpr std::int64_t kUsualDatabases = 16;
  std::set<std::int64_t> all;
  if (has_given_up_) return all;
  for (const auto& [name, definition] : batch.defined) all.insert(name.first);
  for (std::int64_t each = 0; batch.begins_with_flush && each < kUsualDatabases; ++each)
    all.insert(each);
  return all;
}

Questions IndexCopies::questions(const Batch& batch) const {
  Questions questions;
  for (const std::int64_t database : databases_of(batch))
    questions.add({"SELECT", std::to_string(database)}).add({"FT._CATALOG"});
  return questions.add({"SELECT", std::to_string(home_)}).add({"INFO", "search"}).add({"FT._LIST"});
}

Questions IndexCopies::plan(const Batch& batch, const Replies& replies) const {
  Questions first;
  std::size_t kept = 0, at = 0;
  for (const std::int64_t database : databases_of(batch)) {
    const bool is_selected = !replies[at].is_error();
    const Result<search::Catalog> theirs = search::Catalog::decode(replies[at + 1].text);
    at += 2;
    if (!is_selected || !theirs || theirs->is_empty()) continue;
    first.add({"SELECT", std::to_string(database)});
    std::set<Bytes> created;
    for (const auto& [name, entry] : theirs->entries()) {
      const auto ours = batch.defined.find({database, name});
      if (entry.target && ours != batch.defined.end())
        owner_.on_notice(fmt::format("the target's alias {} is replaced by an index of the source",
                                     resp::quoted(name)));
      if (entry.definition == nullptr) continue;
      ++kept;
      const bool is_replaced =
          ours != batch.defined.end() && are_in_conflict(*entry.definition, *ours->second);
      if (!is_replaced && !batch.begins_with_flush) continue;
      if (is_replaced)
        owner_.on_notice(
            fmt::format("the target's index {} is replaced by that of the source, "
                        "which has another definition",
                        resp::quoted(name)));
      if (!batch.begins_with_flush) first.add({"FT.DROPINDEX", name});
      first.add(creation_of(name, is_replaced ? *ours->second : *entry.definition, true));
      for (const search::Words& words : theirs->word_lists().as_commands(false, name))
        first.add(words);
      created.insert(name);
    }
    for (const search::Words& words : theirs->word_lists().as_commands(false))
      if (batch.begins_with_flush && words[0] == "FT.DICTADD") first.add(words);
    for (const auto& [name, entry] : theirs->entries())
      if (entry.target && created.contains(*entry.target))
        first.add({"FT.ALIASUPDATE", name, *entry.target});
  }
  if (first.count != 0) first.add({"SELECT", std::to_string(home_)});
  report_flush(batch, replies, kept);
  return first;
}

void IndexCopies::report_flush(const Batch& batch, const Replies& replies, std::size_t kept) const {
  const std::int64_t all = std::max(
      parse_int(resp::info_field(replies.end()[-2].text, "search_number_of_indexes")).value_or(0),
      std::ssize(replies.back().items));
  const std::int64_t lost = all - static_cast<std::int64_t>(kept);
  if (batch.has_flush_of_source && all > 0)
    owner_.on_notice("the source was flushed, which removes the search indexes of the target too");
  else if (batch.begins_with_flush && lost > 0)
    owner_.on_notice(
        fmt::format("--flush removes {} of the target, whose definitions the relay cannot keep",
                    counted(static_cast<std::size_t>(lost), "search index", "search indexes")));
}

}  // namespace banyan::changes

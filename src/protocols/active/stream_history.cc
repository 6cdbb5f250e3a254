#include "protocols/active/stream_history.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "commands/streams/stream_args.h"
#include "resp/request_writer.h"

namespace banyan::active {

namespace {

using values::StreamId;
using values::StreamValue;

// Returns the XADD command of each entry, by ID, starting at `from`.
std::map<StreamId, std::string> entries_as_commands(const StreamValue& stream, Bytes key,
                                                    StreamId from) {
  std::map<StreamId, std::string> commands;
  for (values::StreamReader reader(stream, from, values::kStreamIdMax); reader.next();) {
    values::StreamEntry& entry = reader.entry();
    std::vector<std::string> words{"XADD", std::string(key), id_text(entry.id)};
    for (std::uint64_t i = 0; i < entry.pairs; ++i) {
      values::StreamEntry::Room room;
      const auto pair = entry.next_pair(room);
      words.emplace_back(pair.field);
      words.emplace_back(pair.value);
    }
    resp::append_command(commands[entry.id], Command(words.begin(), words.end()));
  }
  return commands;
}

void delete_entries(const KeyPlace& place, const std::vector<StreamId>& ids) {
  if (ids.empty()) return;
  std::vector<std::string> words{"XDEL", std::string(place.key)};
  for (const StreamId id : ids) words.push_back(id_text(id));
  place.out.run(place.database, Command(words.begin(), words.end()));
}

void make_empty(const KeyPlace& place) {
  place.run({"XGROUP", "CREATE", place.key, streams::kLateConsumer, "0", "MKSTREAM"});
  place.run({"XGROUP", "DESTROY", place.key, streams::kLateConsumer});
}

// A group whose position is at or after an inserted entry no longer knows how many entries it has
// read, so its counter is reset.
void forget_counts(const KeyPlace& place, StreamId inserted) {
  const StreamValue* const stream = place.stream();
  if (stream == nullptr) return;
  std::vector<std::pair<std::string, StreamId>> groups;
  for (const auto& [name, group] : stream->groups())
    if (group.last_id >= inserted && group.entries_read != values::StreamGroup::kReadUnknown)
      groups.emplace_back(name, group.last_id);
  for (const auto& [name, id] : groups)
    place.run({"XGROUP", "SETID", place.key, name, id_text(id)});
}

// Returns the words that follow the ID in an XADD command.
std::string fields_of(Bytes command) {
  return fmt::format("{}", fmt::join(Writes(command).first().words | std::views::drop(3), " "));
}

}  // namespace

// ---- Writes.

std::optional<Conflict> StreamHistory::take(const Write& write, const Edit& edit, const Author& by,
                                            bool knows_key, bool is_shown) {
  const auto remove_seen = [&](auto entry) {
    const auto is_seen = [&](const Kept& kept) {
      return by.has_seen(kept.dot) || (kept.is_revived && edit.action != Edit::Action::put) ||
             (unswept_ && unswept_->has(kept.dot));
    };
    // The removal may uncover another entry with the same ID.
    if (std::erase_if(entry->second, is_seen) > 0 && !entry->second.empty() && !is_shown)
      changed_.insert(entry->first);
    return entry->second.empty() ? entries_.erase(entry) : std::next(entry);
  };
  if (edit.action == Edit::Action::group) {
    if (edit.is_addition)
      additions_.emplace_back(
          by.dot, write.name == short_name("xadd") ? stream_id_in(write.words[4]) : Id());
    is_made_ = is_made_ || (edit.is_addition && !is_shown);
    if (const std::optional<Bytes> group = GroupHistory::group_of(write)) {
      groups_[*group].take(write, by, knows_key, is_shown);
    } else {
      last_ids_.push_back({by.dot, write.raw, {}});
      if (!is_shown) new_last_ids_.push_back(write.raw);
    }
    return std::nullopt;
  }
  if (edit.action == Edit::Action::trim) {
    const Id below = stream_id_in(edit.cells[0].name);
    const bool goes_on =
        trim_ && trim_->first.dot.writer == by.dot.writer && *trim_->first.had == *by.had;
    for (auto entry = entries_.lower_bound(goes_on ? trim_->second : Id());
         entry != entries_.end() && entry->first < below;)
      entry = remove_seen(entry);
    trim_ = {by, below};
    std::vector<std::pair<Dot, Id>>& trims = trims_[by.dot.writer];
    while (!trims.empty() && trims.back().second <= below) trims.pop_back();
    trims.emplace_back(by.dot, below);
    if (!is_shown) trimmed_below_ = std::max(trimmed_below_, below);
    return std::nullopt;
  }
  std::optional<Conflict> conflict;
  for (const Edit::Cell& cell : edit.cells) {
    const Id id = stream_id_in(cell.name);
    if (const auto entry = entries_.find(id); entry != entries_.end()) (void)remove_seen(entry);
    if (!is_shown) changed_.insert(id);
    if (edit.action != Edit::Action::put) {
      deletions_[id].add(by.dot);
      continue;
    }
    if (trim_ && id < trim_->second) trim_.reset();
    const Kept added{by.dot, cell.value, by.site};
    for (const Kept& other : entries_[id])
      if (const Kept& lost = other.dot < added.dot ? other : added;
          fields_of(other.command) != fields_of(added.command))
        conflict = {
            Conflict::Kind::value, 0, "", {id_text(id), fields_of(lost.command)}, lost.site};
    entries_[id].push_back(added);
    if (!is_shown) ++new_entries_, last_new_ = std::max(last_new_, id);
    additions_.emplace_back(by.dot, id);
  }
  return conflict;
}

bool StreamHistory::is_deleted(Id id, const Author& unseen_by) const {
  const auto deleted = deletions_.find(id);
  if (deleted != deletions_.end() && !unseen_by.has_seen(deleted->second)) return true;
  return std::ranges::any_of(trims_, [&](const auto& writer) {
    const auto first = std::ranges::partition_point(
        writer.second, [&](const auto& trim) { return unseen_by.has_seen(trim.first); });
    return first != writer.second.end() && id < first->second;
  });
}

void StreamHistory::revive(const Write& write, const Edit& edit, const Author& by, bool is_shown) {
  // The last ID must not be set, because the stream may have later entries here.
  const bool is_last_id = write.name == short_name("xsetid");
  if (!is_last_id && write.name != short_name("xadd"))
    return void(take(write, edit, by, true, is_shown));
  if (!is_last_id && edit.action != Edit::Action::put) return;
  const Id id = stream_id_in(write.words[2]);
  sweep();
  additions_.emplace_back(by.dot, id);
  if (!is_shown) is_made_ = true, last_new_ = std::max(last_new_, id);
  const auto known = entries_.find(id);
  if (!is_shown && (known == entries_.end() || known->second.size() > 1 ||
                    (!is_last_id && fields_of(known->second[0].command) != fields_of(write.raw))))
    changed_.insert(id);
  if (is_last_id || is_deleted(id, by)) return;
  if (trim_ && id < trim_->second) trim_.reset();
  if (known == entries_.end() && !is_shown) ++new_entries_;
  entries_[id].push_back({by.dot, write.raw, by.site, true});
}

void StreamHistory::remove(const Removed& removed, bool is_shown) {
  (unswept_ ? *unswept_ : unswept_.emplace()).add(removed);
  for (auto& [name, group] : groups_) group.remove(removed, is_shown);
  is_removed_ = is_removed_ || !is_shown;
}

void StreamHistory::sweep() {
  const std::optional<Removed> removed = std::exchange(unswept_, std::nullopt);
  if (!removed) return;
  const auto is_gone = [&](const Kept& kept) { return removed->has(kept.dot); };
  for (auto& [id, values] : entries_) std::erase_if(values, is_gone);
  std::erase_if(entries_, [](const auto& entry) { return entry.second.empty(); });
  std::erase_if(additions_, [&](const auto& addition) { return removed->has(addition.first); });
  std::erase_if(last_ids_, is_gone);
}

// ---- The stream in the keyspace.

std::string StreamHistory::show(const KeyPlace& place) {
  sweep();
  if (std::exchange(is_removed_, false)) {
    make_anew(place);
  } else {
    if (is_made_ && place.stream() == nullptr) make_empty(place);
    show_removals(place);
    show_entries(place);
    for (const Bytes command : new_last_ids_) place.out.run_all(place.database, command);
  }
  std::string answer;
  for (auto& [name, group] : groups_) answer += show_group(place, name, group);
  changed_.clear();
  is_made_ = false;
  new_entries_ = 0;
  trimmed_below_ = last_new_ = {};
  new_last_ids_.clear();
  return answer;
}

void StreamHistory::make_anew(const KeyPlace& place) {
  if (place.stream() != nullptr) place.run({"DEL", place.key});
  if (!exists()) return;
  make_empty(place);
  for (const auto& [id, values] : entries_)
    place.out.run_all(place.database, std::ranges::max(values, {}, &Kept::dot).command);
  Id last;
  for (const auto& [dot, id] : additions_) last = std::max(last, id);
  place.run({"XSETID", place.key, id_text(last)});
  std::ranges::sort(last_ids_, {}, &Kept::dot);
  for (const Kept& write : last_ids_) place.out.run_all(place.database, write.command);
}

void StreamHistory::show_removals(const KeyPlace& place) {
  const StreamValue* const stream = place.stream();
  if (stream == nullptr) return;
  std::vector<Id> ids;
  for (const Id id : changed_)
    if (stream->contains(id)) ids.push_back(id);
  const bool spares_some = !entries_.empty() && entries_.begin()->first < trimmed_below_;
  std::size_t trimmed = 0;
  for (values::StreamReader reader(*stream, {}, trimmed_below_); reader.next();) {
    const Id id = reader.entry().id;
    if (id == trimmed_below_ || entries_.contains(id) || changed_.contains(id)) continue;
    spares_some ? ids.push_back(id) : void(++trimmed);
  }
  const std::string size = std::to_string(stream->size() - ids.size() - trimmed);
  delete_entries(place, ids);
  if (trimmed > 0) place.run({"XTRIM", place.key, "MAXLEN", size});
}

void StreamHistory::show_entries(const KeyPlace& place) {
  std::map<Id, std::string> commands;
  for (const Id id : changed_)
    if (const auto entry = entries_.find(id); entry != entries_.end())
      commands[id] = std::ranges::max(entry->second, {}, &Kept::dot).command;
  const StreamValue* stream = place.stream();
  const std::map<Id, std::string> added = commands;
  StreamValue::Counters counters = stream != nullptr ? stream->counters() : StreamValue::Counters();
  const bool inserts_before_end =
      stream != nullptr && !added.empty() && added.begin()->first <= stream->last_id();
  if (inserts_before_end) {
    std::vector<Id> later;
    for (auto& [id, command] : entries_as_commands(*stream, place.key, added.begin()->first)) {
      later.push_back(id);
      commands[id] = std::move(command);
    }
    delete_entries(place, later);
    // XSETID cannot lower the last ID below the highest deleted ID, so that is lowered first.
    place.run({"XSETID", place.key, id_text(counters.last_id), "MAXDELETEDID", "0-1"});
    place.run({"XSETID", place.key, id_text(added.begin()->first.previous().value_or(Id()))});
  }
  for (const auto& [id, command] : commands) place.out.run_all(place.database, command);
  stream = place.stream();
  const std::uint64_t count = counters.entries_added + new_entries_;
  if (stream != nullptr && (inserts_before_end || stream->counters().entries_added != count))
    place.run({"XSETID", place.key, id_text(std::max(counters.last_id, stream->last_id())),
               "ENTRIESADDED", std::to_string(count), "MAXDELETEDID",
               id_text(counters.max_deleted_id)});
  if (!last_new_.is_zero() && stream == nullptr)
    place.run({"XADD", place.key, "MAXLEN", "0", id_text(last_new_), "x", "y"});
  if (stream != nullptr && stream->last_id() < last_new_)
    place.run({"XSETID", place.key, id_text(last_new_)});
  if (inserts_before_end) forget_counts(place, added.begin()->first);
}

// Applies the group to the keyspace, and returns the commands that mark its late entries. An entry
// that is already deleted here cannot become pending, so its delivery is acknowledged.
std::string StreamHistory::show_group(const KeyPlace& place, Bytes name, GroupHistory& group) {
  for (const Id id : changed_) group.on_entry(id);
  std::vector<Id> claimed;
  const auto [from, to] = group.show(place, name, claimed);
  std::set<Id> ids = changed_;
  for (auto entry = entries_.upper_bound(from); entry != entries_.end() && entry->first <= to;
       ++entry)
    ids.insert(entry->first);
  std::string commands;
  const Author nobody{{}, std::make_shared<const Seen>(), {}};
  for (const Id id : claimed)
    if (place.stream() != nullptr && !place.stream()->contains(id) && is_deleted(id, nobody))
      resp::append_command(commands, {"XACK", place.key, name, id_text(id)});
  const std::string now = std::to_string(place.out.data().now());
  for (const Id id : ids)
    if (const auto entry = entries_.find(id);
        entry != entries_.end() && group.has_missed(id, entry->second.front().dot))
      resp::append_command(
          commands, {"XCLAIM", place.key, name, streams::kLateConsumer, "0", id_text(id), "TIME",
                     now, "RETRYCOUNT", "0", "FORCE", "JUSTID"});
  return commands;
}

}  // namespace banyan::active

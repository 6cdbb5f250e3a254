#include "protocols/active/stream_history.h"

#include "commands/streams/stream_args.h"
#include "resp/request_writer.h"

namespace banyan::active {

namespace {

using values::StreamId;
using values::StreamValue;

StreamId id_in(Bytes text) { return values::parse_stream_id(text, 0).value_or(StreamId{}); }
std::string text_of(StreamId id) { return std::string(values::StreamIdText(id).text()); }

const StreamValue* find_stream(Data& data, unsigned database, Bytes key) {
  const store::Entry* const entry = data.find(database, key);
  return entry != nullptr && type_of(*entry) == Type::stream ? &values::Stream::of(entry->body())
                                                             : nullptr;
}

// The group, and where the write puts it.
std::optional<std::pair<Bytes, StreamId>> group_position(const Write& write) {
  const std::vector<Bytes>& words = write.words;
  if (write.name == short_name("xclaim") && equals_ignoring_case(words[words.size() - 2], "LASTID"))
    return std::pair(words[2], id_in(words.back()));
  if (write.name == short_name("xgroup") && words.size() > 4 &&
      (short_name(words[1]) == short_name("setid") || short_name(words[1]) == short_name("create")))
    return std::pair(words[3], id_in(words[4]));
  return std::nullopt;
}

// By ID, from this one on.
std::map<StreamId, std::string> entries_as_commands(const StreamValue& stream, Bytes key,
                                                    StreamId from) {
  std::map<StreamId, std::string> commands;
  for (values::StreamReader reader(stream, from, values::kStreamIdMax); reader.next();) {
    values::StreamEntry& entry = reader.entry();
    std::vector<std::string> words{"XADD", std::string(key), text_of(entry.id)};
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

void delete_entries(Block& out, unsigned database, Bytes key, const std::vector<StreamId>& ids) {
  if (ids.empty()) return;
  std::vector<std::string> words{"XDEL", std::string(key)};
  for (const StreamId id : ids) words.push_back(text_of(id));
  out.run(database, Command(words.begin(), words.end()));
}

void mark_late(Block& out, unsigned database, Bytes key, Bytes group, StreamId id) {
  const StreamValue* const stream = find_stream(out.data(), database, key);
  const auto& pending = stream->find_group(group)->pending();
  const auto at = pending.lower_bound(id);
  if (!pending.is_end(at) && pending.at(at).id == id) return;
  out.run(database, {"XCLAIM", key, group, streams::kLateConsumer, "0", text_of(id), "TIME",
                     std::to_string(out.data().now()), "RETRYCOUNT", "0", "FORCE", "JUSTID"});
}

}  // namespace

// ---- Writes.

void StreamHistory::take(const Write& write, const Edit& edit, const Author& by, bool is_shown) {
  const auto remove_seen = [&](auto entry) {
    std::erase_if(entry->second, [&](const Kept& kept) { return by.has_seen(kept.dot); });
    return entry->second.empty() ? entries_.erase(entry) : std::next(entry);
  };
  if (edit.action == Edit::Action::group) {
    if (edit.is_addition)
      additions_.emplace_back(by.dot,
                              write.name == short_name("xadd") ? id_in(write.words[4]) : Id());
    return take_group_write(write, by, is_shown);
  }
  if (edit.action == Edit::Action::trim) {
    const Id below = id_in(edit.cells[0].name);
    for (auto entry = entries_.begin(); entry != entries_.end() && entry->first < below;)
      entry = remove_seen(entry);
    if (!is_shown) trimmed_below_ = std::max(trimmed_below_, below);
    return;
  }
  for (const Edit::Cell& cell : edit.cells) {
    const Id id = id_in(cell.name);
    if (const auto entry = entries_.find(id); entry != entries_.end()) (void)remove_seen(entry);
    if (!is_shown) changed_.insert(id);
    if (edit.action != Edit::Action::put) continue;
    entries_[id].push_back({by.dot, cell.value});
    additions_.emplace_back(by.dot, id);
  }
}

void StreamHistory::take_group_write(const Write& write, const Author& by, bool is_shown) {
  const std::vector<Bytes>& words = write.words;
  GroupWrite waiting{by, write.raw};
  if (const auto position = group_position(write)) {
    waiting.only_forward = !by.has_seen(moved_[position->first]);
    moved_[position->first].add(by.dot);
  }
  if (write.name == short_name("xack"))
    for (const Bytes id : std::span(words).subspan(3)) handled_[{words[2], id}].add(by.dot);
  if (write.name == short_name("xclaim")) {
    Seen& handled = handled_[{words[2], words[5]}];
    const bool is_beaten = !by.has_seen(handled);
    handled.add(by.dot);
    if (is_beaten) return;
  }
  group_writes_.push_back({by.dot, write.raw});
  if (!is_shown) waiting_.push_back(waiting);
}

void StreamHistory::remove_if(const std::function<bool(const Dot&)>& is_removed, bool is_shown) {
  const auto is_gone = [&](const Kept& kept) { return is_removed(kept.dot); };
  for (auto& [id, values] : entries_) std::erase_if(values, is_gone);
  std::erase_if(entries_, [](const auto& entry) { return entry.second.empty(); });
  std::erase_if(additions_, [&](const auto& addition) { return is_removed(addition.first); });
  std::erase_if(group_writes_, is_gone);
  is_removed_ = is_removed_ || !is_shown;
}

// ---- The stream in the keyspace.

void StreamHistory::show(unsigned database, Bytes key, Block& out) {
  const Place place{database, key, out};
  if (std::exchange(is_removed_, false)) {
    make_anew(place);
  } else {
    show_removals(place);
    show_entries(place);
    for (const GroupWrite& write : waiting_) show_group_write(place, write);
  }
  changed_.clear();
  trimmed_below_ = {};
  waiting_.clear();
}

void StreamHistory::make_anew(const Place& place) {
  const auto& [database, key, out] = place;
  if (find_stream(out.data(), database, key) != nullptr) out.run(database, {"DEL", key});
  if (!exists()) return;
  out.run(database, {"XGROUP", "CREATE", key, streams::kLateConsumer, "0", "MKSTREAM"});
  out.run(database, {"XGROUP", "DESTROY", key, streams::kLateConsumer});
  for (const auto& [id, values] : entries_)
    out.run_all(database, std::ranges::max(values, {}, &Kept::dot).command);
  Id last;
  for (const auto& [dot, id] : additions_) last = std::max(last, id);
  out.run(database, {"XSETID", key, text_of(last)});
  std::ranges::sort(group_writes_, {}, &Kept::dot);
  for (const Kept& write : group_writes_) out.run_all(database, write.command);
}

void StreamHistory::show_removals(const Place& place) {
  const auto& [database, key, out] = place;
  const StreamValue* const stream = find_stream(out.data(), database, key);
  if (stream == nullptr) return;
  std::vector<Id> ids;
  for (const Id id : changed_)
    if (stream->contains(id)) ids.push_back(id);
  const bool spares_some = !entries_.empty() && entries_.begin()->first < trimmed_below_;
  for (values::StreamReader reader(*stream, {}, trimmed_below_); spares_some && reader.next();)
    if (reader.entry().id < trimmed_below_ && !entries_.contains(reader.entry().id))
      ids.push_back(reader.entry().id);
  delete_entries(out, database, key, ids);
  if (!spares_some && !trimmed_below_.is_zero())
    out.run(database, {"XTRIM", key, "MINID", text_of(trimmed_below_)});
}

void StreamHistory::show_entries(const Place& place) {
  const auto& [database, key, out] = place;
  std::map<Id, std::string> commands;
  Id last;  // also of entries that are deleted again
  for (const Id id : changed_)
    if (const auto entry = entries_.find(id); entry != entries_.end())
      commands[id] = std::ranges::max(entry->second, {}, &Kept::dot).command;
  for (auto addition = additions_.rbegin(); addition != additions_.rend(); ++addition) {
    if (!changed_.contains(addition->second) && !addition->second.is_zero()) break;
    last = std::max(last, addition->second);
  }
  const StreamValue* stream = find_stream(out.data(), database, key);
  const std::map<Id, std::string> added = commands;
  StreamValue::Counters counters = stream != nullptr ? stream->counters() : StreamValue::Counters();
  const bool is_behind =
      stream != nullptr && !added.empty() && added.begin()->first <= stream->last_id();
  if (is_behind) {
    std::vector<Id> later;
    for (auto& [id, command] : entries_as_commands(*stream, key, added.begin()->first)) {
      later.push_back(id);
      commands[id] = std::move(command);
    }
    delete_entries(out, database, key, later);
    // The last ID can only go down to the highest deleted one.
    out.run(database, {"XSETID", key, text_of(counters.last_id), "MAXDELETEDID", "0-1"});
    out.run(database, {"XSETID", key, text_of(added.begin()->first.previous().value_or(Id()))});
  }
  for (const auto& [id, command] : commands) out.run_all(database, command);
  stream = find_stream(out.data(), database, key);
  if (is_behind && stream != nullptr)
    out.run(database, {"XSETID", key, text_of(std::max(counters.last_id, stream->last_id())),
                       "ENTRIESADDED", std::to_string(counters.entries_added + added.size()),
                       "MAXDELETEDID", text_of(counters.max_deleted_id)});
  if (!last.is_zero() && stream == nullptr)
    out.run(database, {"XADD", key, "MAXLEN", "0", text_of(last), "x", "y"});
  if (stream == nullptr) return;
  if (stream->last_id() < last) out.run(database, {"XSETID", key, text_of(last)});
  std::vector<std::pair<std::string, Id>> groups;
  for (const auto& [name, group] : stream->groups()) groups.emplace_back(name, group.last_id);
  for (const auto& [group, position] : groups)
    for (auto entry = added.begin(); entry != added.end() && entry->first <= position; ++entry)
      mark_late(out, database, key, group, entry->first);
}

void StreamHistory::show_group_write(const Place& place, const GroupWrite& waiting) {
  const auto& [database, key, out] = place;
  Writes writes(waiting.command, database, 0);
  const Write& write = *writes.next();
  const auto position = group_position(write);
  const StreamValue* const stream = find_stream(out.data(), database, key);
  const auto* const group = position && stream ? stream->find_group(position->first) : nullptr;
  if (group == nullptr) {
    const bool is_made = out.run(database, write.words) && position.has_value();
    if (!is_made || stream == nullptr) return;
  }
  const auto& [name, to] = *position;
  const Id from = group != nullptr ? group->last_id : Id();
  if (group != nullptr && write.name == short_name("xclaim"))
    out.run(database, write.words);
  else if (group != nullptr && (from < to || !waiting.only_forward))
    out.run(database, write.words) ||
        out.run(database, {"XGROUP", "SETID", key, name, text_of(to)});
  for (auto entry = entries_.upper_bound(from); entry != entries_.end() && entry->first <= to;
       ++entry)
    if (!waiting.by.has_seen(entry->second.front().dot))
      mark_late(out, database, key, name, entry->first);
}

}  // namespace banyan::active

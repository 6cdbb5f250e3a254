#include "protocols/active/data.h"

#include <fmt/core.h>

#include "base/touch.h"
#include "data/persist/value_commands.h"
#include "data/values/opaque_body.h"
#include "data/values/stream.h"
#include "data/vector_sets/exact_element.h"
#include "resp/request_writer.h"

namespace banyan::active {

const store::Entry* Data::find(unsigned database, Bytes key) {
  if (database >= keyspace().database_count()) return nullptr;
  const store::Key hashed = keyspace().key(key);
  const store::Table::Slot found = keyspace().table(database, hashed).find(key, hashed.hash);
  return found ? found.entry() : nullptr;
}

const values::StreamValue* Data::find_stream(unsigned database, Bytes key) {
  const store::Entry* const entry = find(database, key);
  return entry != nullptr && type_of(*entry) == Type::stream ? &values::Stream::of(entry->body())
                                                             : nullptr;
}

void Data::write_note(Note kind, Bytes content) {
  log(0, resp::encode_command({"PING", note_text(kind, content)}), 0);
}

void Data::prefetch(const SomeKeys& keys) {
  if (keys.size() < 2) return;
  store::Keyspace& all = keyspace();
  std::vector<std::pair<const store::Table*, std::uint64_t>> probes;
  probes.reserve(keys.size());
  for (const auto& [database, key] : keys) {
    if (database >= all.database_count()) continue;
    const store::Key hashed = all.key(key);
    prefetch_line(probes.emplace_back(&all.table(database, hashed), hashed.hash).first);
  }
  for (const auto& [table, hash] : probes) table->prefetch_bucket(hash);
  for (const auto& [table, hash] : probes) (void)table->prefetch_entry(hash);
}

bool Data::has_keys(const Slots& slots) {
  for (unsigned database = 0; database < keyspace().database_count(); ++database) {
    const store::TableSet& tables = keyspace().database(database);
    if (tables.size() == 0) continue;
    for (const Slots::Span& span : slots.spans())
      for (Slot slot = span.first; slot <= span.last; ++slot)
        if (tables.table(slot).size() > 0) return true;
  }
  return false;
}

void Data::for_each(unsigned database, const Slots& slots, const store::Table::Visit& visit) {
  const store::TableSet& tables = keyspace().database(database);
  if (tables.size() == 0) return;
  for (const Slots::Span& span : slots.spans())
    for (Slot slot = span.first; slot <= span.last; ++slot) {
      const store::Table& table = tables.table(slot);
      for (std::uint32_t bucket = 0; bucket < table.bucket_count(); ++bucket)
        table.visit_bucket(bucket, false, visit);
    }
}

void Block::select(unsigned database) {
  if (commands_.empty())
    first_database_ = database;
  else if (database != last_database_)
    resp::append_command(commands_, {"SELECT", std::to_string(database)});
  last_database_ = database;
}

bool Block::run(unsigned database, std::span<const Bytes> words) {
  if (!data_.run(database, words)) return false;
  select(database);
  resp::append_command(commands_, words);
  return true;
}

void Block::run_all(unsigned database, Bytes commands) {
  for (const Write& write : Writes(commands, database))
    if (is_obeyed(write) && data_.run(database, write.words)) add(database, write.raw, database);
}

void Block::set_deadline(unsigned database, Bytes key, UnixMs deadline) {
  const store::Entry* const entry = data_.find(database, key);
  if (entry == nullptr || entry->expiry() == deadline) return;
  deadline == kNoExpiry ? run(database, {"PERSIST", key})
                        : run(database, {"PEXPIREAT", key, std::to_string(deadline)});
}

void Block::note(unsigned database, Note kind, Bytes content) {
  select(database);
  resp::append_command(commands_, {"PING", note_text(kind, content)});
}

void Block::add(unsigned database, Bytes commands, unsigned last_database) {
  if (commands.empty()) return;
  select(database);
  commands_ += commands;
  last_database_ = last_database;
}

void Block::add(Block& other) {
  add(other.first_database_, other.commands_, other.last_database_);
  other.commands_.clear();
}

void Block::run_own(std::span<const std::pair<unsigned, std::string>> writes) {
  if (!writes.empty()) note(writes[0].first, Note::own, {});
  for (const auto& [database, commands] : writes) run_all(database, commands);
}

void Block::commit() {
  if (!commands_.empty()) data_.log(first_database_, std::exchange(commands_, {}), last_database_);
}

void append_as_cells(std::string& commands, const store::Entry& entry) {
  if (entry.type() != values::Type::vector_set) return persist::append_as_commands(commands, entry);
  const vector_sets::VectorSet& set = values::VectorSetBody::of(entry.body());
  set.visit_from("", [&](const vector_sets::Element& each) {
    resp::append_command(commands,
                         exact_command(entry.key(), pack(set.form(), each.vector()), each));
    return true;
  });
  if (entry.has_expiry())
    commands += encoded({"PEXPIREAT", entry.key(), std::to_string(entry.expiry())});
}

std::string whole_commands(Bytes key, const store::Entry* entry) {
  if (entry == nullptr) return resp::encode_command({"DEL", key});
  if (entry->is_string()) {
    IntegerText room;
    const Bytes text = entry->text(room);
    if (!entry->has_expiry()) return resp::encode_command({"SET", key, text});
    return resp::encode_command({"SET", key, text, "PXAT", std::to_string(entry->expiry())});
  }
  std::string value;
  append_as_cells(value, *entry);
  return resp::encode_command({"PING", note_text(Note::whole, std::to_string(value.size()))}) +
         resp::encode_command({"DEL", key}) + value;
}

std::string groups_text(const store::Entry& entry, bool has_deleted) {
  std::string text;
  if (type_of(entry) != Type::stream) return text;
  const values::StreamValue& stream = values::Stream::of(entry.body());
  for (const auto& [name, group] : stream.groups()) {
    text += fmt::format(" {}@{}", name, id_text(group.last_id));
    const auto& all = group.pending();
    for (auto at = all.begin(); !all.is_end(at); at = all.next(at))
      if (const values::StreamPending& pending = all.at(at);
          has_deleted || stream.contains(pending.id))
        text += fmt::format(",{}:{}", id_text(pending.id), pending.consumer->name);
  }
  return text;
}

}  // namespace banyan::active

#include "commands/database.h"

#include "commands/cold_values.h"
#include "commands/lfu.h"
#include "data/values/hash_value.h"

namespace banyan::commands {

using store::Entry;
using store::StringValue;
using store::Table;

void Database::note_modified(const Key& key) {
  const Table::Slot slot = context_.keyspace.table(number_, key).find(key.text, key.hash);
  if (slot && context_.touch) touch(*slot.entry(), context_);
}

void Database::tell(Bytes key, EventKind kind, Bytes event) {
  if (context_.observer != nullptr) context_.observer->on_change(number_, key, kind, event);
}

void Database::tell_fields(Bytes key, Bytes event, std::span<const Bytes> words, std::size_t step) {
  std::vector<Bytes> fields;
  for (std::size_t i = 0; i < words.size(); i += step) fields.push_back(words[i]);
  if (context_.observer != nullptr) context_.observer->on_fields(number_, key, event, fields);
}

[[gnu::always_inline]] inline Table::Slot Database::live_slot(Table& table, const Key& key) {
  const Table::Slot slot = table.find(key.text, key.hash);
  if (slot && slot.entry()->is_expired(context_.now)) [[unlikely]] {
    if (drop_expired(table, key, slot)) return {};
  }
  return slot;
}

[[gnu::always_inline]] inline void Database::note_use(Entry& entry) {
  if (!context_.touch) return;
  context_.lrm ? entry.set_age(0) : touch(entry, context_);
}

const Entry* Database::peek(const Key& key) {
  const Table::Slot slot = live_slot(context_.keyspace.table(number_, key), key);
  if (!slot) return nullptr;
  return slot.entry()->is_cold() ? copy_of_cold(context_, *slot.entry()) : slot.entry();
}

const Entry* Database::look(const Key& key) {
  const Table::Slot slot = live_slot(context_.keyspace.table(number_, key), key);
  slot ? void(++context_.counters.hits) : count_miss(key);
  return slot ? slot.entry() : nullptr;
}

const Entry* Database::find(const Key& key) {
  const Table::Slot slot = live_slot(context_.keyspace.table(number_, key), key);
  if (!slot) {
    count_miss(key);
    return nullptr;
  }
  ++context_.counters.hits;
  Entry* entry = slot.entry();
  note_use(*entry);
  if (entry->is_cold()) [[unlikely]]
    return copy_of_cold(context_, *entry);
  return entry;
}

Result<const Entry*> Database::find(const Key& key, values::Type type) {
  const Entry* entry = find(key);
  if (entry != nullptr && entry->type() != type) return fail(Errc::wrong_type);
  return entry;
}

[[gnu::always_inline]] inline Database::Place Database::locate_hot(const Key& key) {
  Table& table = context_.keyspace.table(number_, key);
  const Table::Slot slot = live_slot(table, key);
  if (!slot) return {};
  note_use(*slot.entry());
  return {&table, slot};
}

[[gnu::always_inline]] inline Database::Place Database::place_hot(const Key& key) {
  const Place found = locate_hot(key);
  if (found && found.entry()->is_cold()) [[unlikely]]
    bring_back(context_, *found.table, found.slot);
  return found;
}

Database::Place Database::locate(const Key& key) { return locate_hot(key); }

Database::Place Database::place(const Key& key) { return place_hot(key); }

Result<Database::Place> Database::place(const Key& key, values::Type type) {
  const Place found = place_hot(key);
  if (found && found.entry()->type() != type) return fail(Errc::wrong_type);
  return found;
}

Result<Entry*> Database::open(const Key& key, values::Type type) {
  const Place found = place_hot(key);
  if (found) {
    if (found.entry()->type() != type) [[unlikely]]
      return fail(Errc::wrong_type);
    return writable(found);
  }
  Entry* entry = Entry::make_collection(key.text, type);
  insert(key, entry);
  return entry;
}

void Database::insert(const Key& key, Entry* entry) {
  DCHECK(!entry->is_cold());  // an index may need its value under the new name
  entry->set_access(initial_access(context_));
  note_own_expiry(key.text, entry->expiry());
  context_.keyspace.table_to_fill(number_, key).insert(entry, key.hash);
  notify(key, EventKind::new_key, "new");
}

void Database::put(const Key& key, Entry* entry) {
  const Place found = locate(key);
  if (!found) return insert(key, entry);
  note_own_expiry(key.text, entry->expiry());
  notify_overwritten(key, found.entry()->type(), entry->type());
  Entry* old = found.table->begin_write(found.slot);
  entry->set_access(old->access());
  found.table->forget_value(*old);
  found.table->note_value(*entry);  // which may look up other keys, and so meet the old entry
  dispose(old);
  found.table->end_write(found.slot, entry);
}

StringValue Database::value_apart(Bytes word) {
  for (BlobPtr& blob : context_.apart) {
    if (blob == nullptr || blob->data() != word.data() || word.size() <= store::kInlineBytesMax)
      continue;
    context_.aftermath = true;  // the word is in the keyspace: the command ends under its locks
    return StringValue::taking(blob);
  }
  return StringValue::of(word);
}

void Database::set_string(const Key& key, const StringValue& value, UnixMs expiry) {
  Table& table = context_.keyspace.table(number_, key);
  Table::Slot slot = table.find(key.text, key.hash);
  // Where expiry is not ours to carry out, an expired one is simply replaced.
  if (slot && slot.entry()->is_expired(context_.now) && context_.removes_expired()) [[unlikely]] {
    drop_expired(table, key, slot);
    slot = {};
  }
  if (!slot) return insert(key, Entry::make(key.text, value, expiry));
  note_own_expiry(key.text, expiry);
  notify_overwritten(key, slot.entry()->type(), values::Type::string);
  Entry* entry = table.begin_write(slot);
  if (entry->is_string() && entry->has_expiry() == (expiry != kNoExpiry)) {
    entry = Entry::with_value(entry, value);
    if (expiry != kNoExpiry) entry = Entry::with_expiry(entry, expiry);
  } else {
    const std::uint32_t access = entry->access();
    table.forget_value(*entry);
    dispose(entry);
    entry = Entry::make(key.text, value, expiry);
    entry->set_access(access);
  }
  // The key goes on being used: an LFU counter must not start over.
  if (context_.touch) touch(*entry, context_);
  table.end_write(slot, entry);
}

void Database::replace_string(const Key& key, const Place& place, const StringValue& value) {
  if (!place) return insert(key, Entry::make(key.text, value));
  Entry* entry = place.table->begin_write(place.slot);
  place.table->end_write(place.slot, Entry::with_value(entry, value));
}

void Database::set_integer(const Place& place, std::int64_t value) {
  Entry* entry = place.table->begin_write(place.slot);
  if (!entry->set_integer(value))
    place.table->end_write(place.slot,
                           Entry::with_value(entry, store::StringValue::of_integer(value)));
}

char* Database::resize_string(const Key& key, const Place& place, std::size_t size) {
  if (!place) {
    Entry* entry = Entry::resized(Entry::make(key.text, {}), size);
    insert(key, entry);
    return entry->writable_text();
  }
  Entry* entry = Entry::resized(place.table->begin_write(place.slot), size);
  place.table->end_write(place.slot, entry);
  return entry->writable_text();
}

void Database::set_expiry(const Place& place, UnixMs expiry) {
  note_own_expiry(place.entry()->key(), expiry);
  Entry* entry = place.table->begin_write(place.slot);
  place.table->end_write(place.slot, Entry::with_expiry(entry, expiry));
}

void Database::erase(const Place& place) { dispose(place.table->remove(place.slot)); }

bool Database::erase(const Key& key) {
  const Place found = locate(key);
  if (found) erase(found);
  return static_cast<bool>(found);
}

}  // namespace banyan::commands

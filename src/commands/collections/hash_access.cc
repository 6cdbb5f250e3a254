#include "commands/collections/hash_access.h"

#include "commands/effect_batch.h"
#include "resp/by_server.h"

namespace banyan::collections {

using namespace commands;
using store::Entry;
using store::Key;

bool erase_if_empty(Database& db, const Key& key) {
  const Database::Place place = db.place(key);
  if (!place || HashView(place.entry()->body()).size() != 0) return false;
  db.erase(place);
  db.notify(key, EventKind::generic, "del");
  return true;
}

// When the last field has expired, other active sites may have added more. They learn from the DEL
// that the key, with its expiry time, was gone here.
static void erase_if_all_expired(Database& db, const Key& key) {
  Context& context = db.context();
  if (const Entry* const entry = context.site != nullptr ? db.peek(key) : nullptr;
      entry != nullptr && HashView(entry->body()).size() == 0) {
    context.site->before_expiry(context, db.number(), *entry, {});
    context.effects.before({resp::kDeletionOfEmptied, key.text});
  }
  (void)erase_if_empty(db, key);
}

namespace {

// Logs the HDEL of expired fields. An active site logs a note before each, so it cannot batch them.
class ExpiryLog {
 public:
  ExpiryLog(const Database& db, const Entry& entry)
      : db_(db), entry_(entry), fields_(db.context().effects) {}

  // The field must still be in the hash.
  void add(Bytes field) {
    Context& context = db_.context();
    if (context.site != nullptr) context.site->before_expiry(context, db_.number(), entry_, field);
    fields_.add(field);
    if (context.site != nullptr || fields_.is_full(entry_.key().size())) flush();
  }
  void flush() { fields_.log_before({resp::by_server("HDEL"), entry_.key()}); }

 private:
  const Database& db_;
  const Entry& entry_;
  EffectBatch fields_;
};

}  // namespace

std::optional<HashField> live_field(Call& call, const Entry* entry, Bytes field, HashRoom& room) {
  if (entry == nullptr) return std::nullopt;
  auto found = HashView(entry->body()).find(field, room);
  if (found && is_over(*found, call.db.context())) [[unlikely]] {
    drop_over_fields(call, *entry, {&field, 1});
    return std::nullopt;
  }
  return found;
}

bool drop_over_fields(Call& call, const Entry& entry, std::span<const Bytes> words,
                      std::size_t step) {
  Context& context = call.db.context();
  if (!context.removes_expired()) return false;
  std::vector<Bytes> over;
  for (std::size_t i = 0; i < words.size(); i += step) {
    HashRoom room;
    const auto found = HashView(entry.body()).find(words[i], room);
    if (found && is_over(*found, context)) over.push_back(words[i]);
  }
  if (over.empty()) return false;
  const Key& key = call.key();
  {
    Entry* const changed = call.db.writable(call.db.place(key));
    HashEdit hash(call.db, key, changed);
    ExpiryLog log(call.db, *changed);
    std::erase_if(over, [&](Bytes field) {
      HashRoom room;
      if (!HashView(changed->body()).find(field, room)) return true;  // it was named twice
      log.add(field);
      return !hash->erase(field);
    });
    log.flush();
  }
  context.counters.expired_fields += over.size();
  call.db.notify(key, EventKind::hash, "hexpired");
  call.db.notify_fields(key, "hexpired", over);
  erase_if_all_expired(call.db, key);
  return true;
}

std::size_t expire_fields(Database& db, const Key& key, std::size_t count) {
  Context& context = db.context();
  const Database::Place place = db.place(key);
  if (!place || place.entry()->type() != values::Type::hash) return 0;
  std::size_t expired = 0;
  std::vector<std::string> told;
  Entry* const entry = db.writable(place);
  ExpiryLog log(db, *entry);
  HashEdit(db, key, entry)->expire(context.now, count, [&](Bytes field) {
    log.add(field);
    ++expired;
    if (context.tells_fields) told.emplace_back(field);
  });
  log.flush();
  if (expired == 0) return 0;
  context.counters.expired_fields += expired;
  db.notify(key, EventKind::hash, "hexpired");
  db.notify_fields(key, "hexpired", std::vector<Bytes>(told.begin(), told.end()));
  erase_if_all_expired(db, key);
  return expired;
}

}  // namespace banyan::collections

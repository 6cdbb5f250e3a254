#include "dispatch/key_interest.h"

#include <algorithm>

namespace banyan::dispatch {
namespace {

// A hash map keeps its buckets when it loses elements. The elements stay where they are.
template <class Map>
void shrink_if_sparse(Map& map) {
  constexpr std::size_t kBucketsKept = 256;
  if (map.bucket_count() > kBucketsKept + 16 * map.size()) map.rehash(0);
}

}  // namespace

namespace {

enum class Presence : std::uint8_t { absent, expired, alive };

Presence presence_in(const store::TableSet& tables, const store::Key& key, UnixMs now) {
  const store::Table::Slot slot = tables.table(key.table).find(key.text, key.hash);
  if (!slot) return Presence::absent;
  return slot.entry()->is_expired(now) ? Presence::expired : Presence::alive;
}

}  // namespace

void KeyInterest::enlist(WatchList& list) {
  const std::lock_guard lock(lists_lock_);
  list.next = lists_;
  if (lists_ != nullptr) lists_->previous = &list;
  lists_ = &list;
}

void KeyInterest::strike_off(WatchList& list) {
  const std::lock_guard lock(lists_lock_);
  (list.previous == nullptr ? lists_ : list.previous->next) = list.next;
  if (list.next != nullptr) list.next->previous = list.previous;
  list.next = list.previous = nullptr;
}

void KeyInterest::watch(WatchList& list, unsigned database, const store::Key& key, UnixMs now) {
  Watchers& watchers = entry_of(part(key).watched, database, key).second;
  // (A client that watches many keys is searched for here, not among its many keys.)
  if (std::any_of(watchers.begin(), watchers.end(),
                  [&](const Watcher& watcher) { return watcher.list == &list; }))
    return;
  const bool expired = presence_in(keyspace_.database(database), key, now) == Presence::expired;
  if (list.keys.empty()) enlist(list);
  list.keys.push_back(
      std::make_unique<WatchedKey>(WatchedKey{database, std::string(key.text), key, expired}));
  WatchedKey& watched = *list.keys.back();
  watched.key.text = watched.text;
  watchers.push_back({&list, &watched});
  list.memory_bytes += 2 * (sizeof(WatchedKey) + key.text.size());
}

void KeyInterest::unwatch_all(WatchList& list) {
  if (!list.keys.empty()) strike_off(list);
  for (const auto& watched : list.keys) {
    ByKey<Watchers>& all = part(watched->key).watched;
    const auto found = all.find(KeyView{watched->database, watched->text});
    CHECK(found != all.end());
    CHECK(std::erase_if(found->second, [&](const Watcher& w) { return w.list == &list; }) == 1);
    if (!found->second.empty()) continue;
    all.erase(found);
    shrink_if_sparse(all);
    count_.lower();
  }
  list.keys = decltype(list.keys)();
  list.memory_bytes = 0;
  list.dirty.store(false, std::memory_order_relaxed);
}

bool KeyInterest::has_expired(const WatchList& list, UnixMs now) const {
  return std::any_of(list.keys.begin(), list.keys.end(), [&](const auto& watched) {
    const store::TableSet& tables = keyspace_.database(watched->database);
    return !watched->expired && presence_in(tables, watched->key, now) == Presence::expired;
  });
}

void KeyInterest::add(const std::shared_ptr<Waiter>& waiter) {
  CHECK(waiter->ticket == 0 && waiter->waiting && waiter->awaited_keys <= waiter->keys.size());
  serving_locks_.add(waiter->awaited_locks(), waiter->locks);
  waiter->ticket = tickets_.fetch_add(1, std::memory_order_relaxed) + 1;
  for (std::size_t i = 0; i < waiter->awaited_keys; ++i) {
    Part& part_of_key = part(waiter->keys[i]);
    auto& [name, own] = entry_of(part_of_key.awaited, waiter->session.database, waiter->keys[i]);
    own.name = &name;
    if (!own.waiters.emplace(waiter->ticket, waiter).second) continue;  // a key given twice
    if (waiter->also_when_gone && own.waiters_when_gone++ == 0) ++part_of_key.awaited_when_gone;
    waiter->places.push_back(&own);
  }
}

void KeyInterest::remove(Waiter& waiter) {
  CHECK(waiter.waiting);  // served twice, it would get two replies
  serving_locks_.remove(waiter.awaited_locks(), waiter.locks);
  waiter.waiting = false;
  for (KeyWaiters* key : waiter.places) {
    Part& part_of_key = part(keyspace_.key(key->name->text));
    CHECK(key->waiters.erase(waiter.ticket) == 1);
    CHECK(!waiter.also_when_gone || key->waiters_when_gone > 0);
    if (waiter.also_when_gone && --key->waiters_when_gone == 0) --part_of_key.awaited_when_gone;
    if (!key->waiters.empty()) continue;
    CHECK(part_of_key.awaited.erase(KeyName(*key->name)) == 1);
    shrink_if_sparse(part_of_key.awaited);
    count_.lower();
  }
  waiter.places.clear();
}

std::shared_ptr<Waiter> KeyInterest::next_waiter(unsigned database, const store::Key& key,
                                                 std::uint64_t after) const {
  const ByKey<KeyWaiters>& all = part(key).awaited;
  const auto found = all.find(KeyView{database, key.text});
  if (found == all.end()) return nullptr;
  if (found->second.waiters_when_gone == 0 && !is_held(database, key)) return nullptr;
  const auto next = found->second.waiters.upper_bound(after);
  return next == found->second.waiters.end() ? nullptr : next->second;
}

bool KeyInterest::is_held(unsigned database, const store::Key& key) const {
  return static_cast<bool>(keyspace_.database(database).table(key.table).find(key.text, key.hash));
}

void KeyInterest::tell_watchers(unsigned database, const store::Key& key) {
  const ByKey<Watchers>& all = part(key).watched;
  const auto found = all.find(KeyView{database, key.text});
  if (found == all.end()) return;
  for (const Watcher& watcher : found->second) {
    if (watcher.key->expired && !is_held(database, key)) {
      watcher.key->expired = false;
      continue;
    }
    watcher.list->dirty.store(true, std::memory_order_relaxed);
  }
}

bool KeyInterest::is_awaited(unsigned database, const store::Key& key) const {
  return part(key).awaited.contains(KeyView{database, key.text});
}

// What was, or is, over its time counts as absent; see WatchedKey.
bool KeyInterest::changes_any(const WatchList& list, const Replacement& replacement) {
  return std::any_of(list.keys.begin(), list.keys.end(), [&](const auto& watched) {
    if (watched->database != replacement.database) return false;
    const Presence before = presence_in(replacement.old, watched->key, replacement.now);
    const Presence after = replacement.by == nullptr
                               ? Presence::absent
                               : presence_in(*replacement.by, watched->key, replacement.now);
    const bool was =
        before == Presence::alive || (before == Presence::expired && !watched->expired);
    watched->expired = after == Presence::expired;
    return was || after == Presence::alive;
  });
}

void KeyInterest::on_replace(unsigned database, const store::TableSet* by, UnixMs now,
                             Ready& ready) {
  const Replacement replacement{database, keyspace_.database(database), by, now};
  const bool stays_empty = by == nullptr || by->size() == 0;
  if (replacement.old.size() == 0 && stays_empty) return;
  for (const Part& part : parts_) {
    if (stays_empty && part.awaited_when_gone == 0) continue;
    for (const auto& [name, key] : part.awaited)
      if (name.database == database) ready.push_back(name);
  }
  for (WatchList* list = lists_; list != nullptr; list = list->next)
    if (!list->dirty.load(std::memory_order_relaxed) && changes_any(*list, replacement))
      list->dirty.store(true, std::memory_order_relaxed);
}

std::size_t KeyInterest::count_watched_keys() const {
  std::size_t count = 0;
  for (const Part& part : parts_) count += part.watched.size();
  return count;
}

KeyInterest::BlockingKeys KeyInterest::count_blocking_keys() const {
  BlockingKeys count;
  for (const Part& part : parts_) {
    count.all += part.awaited.size();
    count.when_gone += part.awaited_when_gone;
  }
  return count;
}

}  // namespace banyan::dispatch

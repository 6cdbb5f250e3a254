// KeyInterest: the clients that want to know of changes of a key: those that watch it, and those
// that wait for it, in the order in which they came.
//
// Invariants   A key is in `watched` or `awaited` exactly while a client watches it or waits for
//              it. Only a change of a whole database goes through all keys here, and only through
//              those that matter: awaited keys, and watched keys of clients without a change yet.
// Threads      Functions that take a key, a list or a waiter: under the locks of all keys
//              concerned. Those about whole databases, and the counts: under the exclusive gate.
#pragma once

#include <mutex>
#include <unordered_map>
#include <vector>

#include "base/yield_point.h"
#include "data/store/interest.h"
#include "dispatch/serving_locks.h"
#include "dispatch/waiter.h"
#include "dispatch/watch_list.h"

namespace banyan::dispatch {

// A key of a database, as an owner or as a view.
struct KeyName {
  unsigned database;
  std::string text;
  friend bool operator==(const KeyName&, const KeyName&) = default;
};
struct KeyView {
  unsigned database;
  Bytes text;
};

struct Watcher {
  WatchList* list;
  WatchedKey* key;
};

using Watchers = std::vector<Watcher>;

struct KeyWaiters {
  const KeyName* name = nullptr;
  Waiters waiters;
  unsigned waiters_when_gone = 0;  // those of them that must hear that the key is gone
};

class KeyInterest {
 public:
  explicit KeyInterest(store::Keyspace& keyspace)
      : keyspace_(keyspace), parts_(keyspace.partition_count()) {}
  KeyInterest(const KeyInterest&) = delete;
  KeyInterest& operator=(const KeyInterest&) = delete;

  store::Interest& count() { return count_; }
  const ServingLocks& serving_locks() const { return serving_locks_; }

  void watch(WatchList& list, unsigned database, const store::Key& key, UnixMs now);
  void unwatch_all(WatchList& list);  // and makes it clean
  // A watched key has expired, though it was not deleted yet.
  bool has_expired(const WatchList& list, UnixMs now) const;

  void add(const std::shared_ptr<Waiter>& waiter);
  void remove(Waiter& waiter);
  // The first that waits for the key with a ticket above `after`; null when there is none.
  std::shared_ptr<Waiter> next_waiter(unsigned database, const store::Key& key,
                                      std::uint64_t after) const;
  std::uint64_t last_ticket() const { return tickets_.load(std::memory_order_relaxed); }

  // `key` changed: makes its watchers' lists dirty.
  void tell_watchers(unsigned database, const store::Key& key);
  bool is_awaited(unsigned database, const store::Key& key) const;

  using Ready = std::vector<KeyName>;
  // All keys of `database` are about to be deleted, or replaced by those of `by` (null: by
  // nothing). Keys that clients wait for, and that may serve them, go to `ready`.
  void on_replace(unsigned database, const store::TableSet* by, UnixMs now, Ready& ready);

  struct BlockingKeys {
    std::size_t all = 0, when_gone = 0;
  };
  BlockingKeys count_blocking_keys() const;
  std::size_t count_watched_keys() const;

 private:
  struct Hash {
    using is_transparent = void;
    static std::size_t of(unsigned database, Bytes text) {
      return std::hash<Bytes>()(text) * 31 + database;
    }
    std::size_t operator()(const KeyName& name) const { return of(name.database, name.text); }
    std::size_t operator()(const KeyView& view) const { return of(view.database, view.text); }
  };
  struct Equal {
    using is_transparent = void;
    template <class A, class B>
    bool operator()(const A& a, const B& b) const {
      return a.database == b.database && Bytes(a.text) == Bytes(b.text);
    }
  };
  template <class Of>
  using ByKey = std::unordered_map<KeyName, Of, Hash, Equal>;
  struct Part {
    ByKey<Watchers> watched;
    ByKey<KeyWaiters> awaited;
    std::size_t awaited_when_gone = 0;  // keys
  };

  Part& part(const store::Key& key) { return parts_[key.table & (parts_.size() - 1)]; }
  const Part& part(const store::Key& key) const { return parts_[key.table & (parts_.size() - 1)]; }
  // That of the key; made, when there is none.
  template <class Of>
  auto& entry_of(ByKey<Of>& all, unsigned database, const store::Key& key) {
    auto found = all.find(KeyView{database, key.text});
    if (found == all.end()) {
      found = all.emplace(KeyName{database, std::string(key.text)}, Of{}).first;
      count_.raise();
    }
    return *found;
  }
  bool is_held(unsigned database, const store::Key& key) const;
  void enlist(WatchList& list);
  void strike_off(WatchList& list);
  struct Replacement {
    unsigned database;
    const store::TableSet& old;
    const store::TableSet* by;
    UnixMs now;
  };
  static bool changes_any(const WatchList& list, const Replacement& replacement);

  store::Keyspace& keyspace_;
  store::Interest count_;
  ServingLocks serving_locks_;
  std::atomic<std::uint64_t> tickets_ = 0;
  std::vector<Part> parts_;          // by partition
  Yielding<std::mutex> lists_lock_;  // over which lists there are
  WatchList* lists_ = nullptr;
};

}  // namespace banyan::dispatch

// WatchList: the keys that a client watches (WATCH), and whether one of them has changed.
//
// Threads   The list: its client's worker. `dirty`: set by the worker that changes a key, under the
//           lock of that key; `expired` of a key: under that lock. `next` and `previous`: see
//           KeyInterest.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "data/store/keyspace.h"

namespace banyan::dispatch {

struct WatchedKey {
  unsigned database;
  std::string text;
  store::Key key;  // its text is `text`
  // It was over its time already when it was watched: that it is then removed is no change.
  bool expired;
};

struct WatchList {
  std::vector<std::unique_ptr<WatchedKey>> keys;
  std::size_t memory_bytes = 0;  // that the keys take, here and in KeyInterest; an estimate
  std::atomic<bool> dirty = false;
  WatchList* next = nullptr;  // of all lists with keys
  WatchList* previous = nullptr;

  store::LockSet locks() const {
    store::LockSet set;
    for (const auto& watched : keys) set.add(store::partition_of(watched->key.table));
    return set;
  }
};

}  // namespace banyan::dispatch

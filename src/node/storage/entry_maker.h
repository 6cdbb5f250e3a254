// EntryMaker: makes entries of an RDB stream's keys and puts them into tables, on as many threads
// as there are to help.
//
// Only one thread parses, because an RDB file does not say where its keys begin. The other workers
// do not help, since they must remain free to answer their clients with LOADING.
//
// Vocabulary   A *run* is a number of keys, copied out of the stream: the unit of work of a thread.
//              A *helper* is the background thread of a loop. The thread that parses the stream
//              makes entries, too, when too many runs wait for the helpers.
// Invariants   When finish() has returned, every key is in its table, or there was an error. Memory
//              is bounded: at most kRunsWaitingMax runs wait, and a value larger than a run is made
//              as it arrives (data/persist/large_value.h).
// Threads      Its owner's, and the helpers, which share nothing else. finish() and the destructor
//              wait for the run that a helper works on, which takes about a millisecond.
// Failure      corrupt: an invalid value, or a duplicate key. add() may report it later than for
//              the key in question; finish() reports it at the latest.
#pragma once

#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/env.h"
#include "base/yield_point.h"
#include "data/persist/large_value.h"
#include "data/store/keyspace.h"
#include "data/values/encoding_limits.h"
#include "node/disk/load_spiller.h"
#include "node/log/restored.h"

namespace banyan::node {

class EntryMaker {
 public:
  struct Options {
    bool keep_expired = false;
    bool lfu = false;
    bool verify_checksum = true;
    UnixMs now = 0;
    values::EncodingLimits limits = {};
    std::vector<Loop*> helpers = {};
    Env* env = nullptr;        // whose allocator measures the entries that are only checked
    DataDisk* disk = nullptr;  // takes the values that do not fit into memory
  };
  using ExpiredKey = node::ExpiredKey;
  struct Figures {
    std::uint64_t keys_loaded = 0;
    std::uint64_t checked_bytes = 0;  // of the entries that were only checked
    std::vector<ExpiredKey> expired = {};
    std::vector<std::string> empty = {};  // collections without an item, as old versions wrote them
    std::vector<std::string> corrected = {};  // keys, each with what was put right in its value
  };
  using Content = std::vector<std::shared_ptr<store::TableSet>>;

  EntryMaker(const store::Keyspace& keyspace, const Options& options);
  EntryMaker(const EntryMaker&) = delete;
  EntryMaker& operator=(const EntryMaker&) = delete;
  ~EntryMaker();

  // The views may become invalid after the call.
  Result<> add(std::size_t database, const persist::RdbKey& key);
  Result<> finish();
  // Before the first key: the entries are only made to check them, and no table gets any.
  void only_check() { only_checks_ = true; }
  persist::LargeValue::Options options_of_large_values() const {
    return {options_.limits, options_.now, options_.keep_expired, only_checks_};
  }

  LoadSpiller* spiller() { return spiller_.get(); }  // null if all values stay in memory
  Content& content() { return content_; }
  struct Counts {
    std::uint64_t loaded = 0, expired = 0, checked_bytes = 0;
  };
  Counts counts() const;                               // so far
  const Figures& figures() const { return figures_; }  // behind finish()

 private:
  static constexpr std::size_t kRunBytes = 128 << 10;
  static constexpr std::size_t kRunsWaitingMax = 8;
  // Table t is filled under lock t % kLocks, which thus covers whole partitions.
  static constexpr std::size_t kLocks = store::kPartitionsMin;

  // An entry that is not yet in its table.
  struct Made {
    store::Entry* entry;
    std::size_t database;
    store::Key place;
  };
  struct Item {
    std::size_t database;
    persist::RdbKey key;
  };
  struct Run {
    std::string bytes;  // never grows: the items view it
    std::vector<Item> items;
    std::vector<Made> made[kLocks];
  };
  // State that helpers may still use after the maker is gone.
  struct Yard {
    Yielding<std::mutex> lock;  // over all of it, and the maker's figures and error
    std::condition_variable_any is_run_done;
    EntryMaker* maker;  // null: it has given up
    std::deque<std::unique_ptr<Run>> waiting;
    std::vector<std::unique_ptr<Run>> spare;
    std::vector<Loop*> idle;  // helpers
    unsigned runs_under_way = 0;
  };

  static void help(const std::shared_ptr<Yard>& yard, Loop* helper);
  Result<> pass_run();
  std::unique_ptr<Run> offer(std::unique_ptr<Run> run);
  std::unique_ptr<Run> take_spare();
  void make(Run& run);
  Result<> make_entry(const Item& item, Run& run, Figures& figures) const;
  std::size_t bytes_in_memory(const Item& item, const store::Entry& entry, std::size_t bytes) const;
  Result<> insert(std::vector<Made>& made, std::size_t lock_number, Figures& figures);
  store::Table& table_of(const Made& made) {
    return content_[made.database]->table_to_fill(made.place.table);
  }

  const store::Keyspace& keyspace_;
  const Options options_;
  Content content_;
  bool only_checks_ = false;
  std::unique_ptr<LoadSpiller> spiller_;
  mutable std::atomic<std::int64_t> disk_room_ = 0;  // for the values that are only checked
  std::mutex locks_[kLocks];
  std::unique_ptr<Run> run_;  // being filled
  Figures figures_;
  std::optional<Error> error_;  // the first
  std::shared_ptr<Yard> yard_ = std::make_shared<Yard>();
};

}  // namespace banyan::node

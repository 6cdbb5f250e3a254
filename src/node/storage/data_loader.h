// DataLoader: builds a new data set from an RDB stream, beside the one in use; the owner exchanges
// the two when it is complete. So a snapshot that breaks off leaves the old data as it was.
//
// A replica does not delete its data first, because it is the copy that must survive its primary.
// After a failed transfer it can still continue from its old position.
//
// Threads   The main worker's; helpers, if there are any (entry_maker.h). No other thread sees the
//           new tables before the exchange.
// Failure   What data/persist/rdb_loader.h reports. A primary leaves out keys that have expired. A
//           replica keeps them, because its primary decides when they are deleted.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "data/persist/foreign_keys.h"
#include "data/persist/rdb_loader.h"
#include "node/log/log_history.h"
#include "node/log/restored.h"
#include "node/logger.h"
#include "node/storage/entry_maker.h"
#include "scripts/function_libraries.h"
#include "search/index/saved_graphs.h"
#include "search/schema/changes.h"

namespace banyan::node {

class DataLoader final : private persist::RdbSink {
 public:
  using Options = EntryMaker::Options;
  DataLoader(const store::Keyspace& keyspace, const Options& options,
             HistoryObserver* site = nullptr)
      : maker_(keyspace, options), site_(site) {}

  // Pass this as the sink to `load_from` to read a file.
  persist::RdbSink& sink() { return *this; }

  // `keeps_keys` gets the memory that the data took where they were saved, if the file says that.
  // If it returns false, the keys are checked but not kept.
  using KeepsKeys = std::function<bool(std::optional<std::int64_t> bytes)>;
  void ask_at_first_key(KeepsKeys keeps_keys) { keeps_keys_ = std::move(keeps_keys); }

  using Content = EntryMaker::Content;
  // After the end of the data.
  Content take() { return std::move(maker_.content()); }

  std::uint64_t keys_loaded() const { return maker_.counts().loaded; }
  std::uint64_t keys_expired() const { return maker_.counts().expired; }
  // The memory that the keys would take which were checked but not kept.
  std::uint64_t checked_bytes() const { return maker_.counts().checked_bytes; }
  // Counts all keys read so far, also those left out: key-load-delay counts them, too.
  std::uint64_t keys_seen() const { return keys_seen_; }
  // After the end of the data: keys that were left out because they had expired or were empty.
  using ExpiredKey = EntryMaker::ExpiredKey;
  const std::vector<ExpiredKey>& expired() const { return maker_.figures().expired; }
  const std::vector<std::string>& empty() const { return maker_.figures().empty; }
  // After the end of the data: logs what was left out or corrected.
  void report(Logger& logger) const;
  // The history of the data, as stored in the file.
  struct Origin {
    std::string replication_id;
    std::int64_t offset = -1;
    std::int64_t stream_db = 0;
    bool has_stream_db = true;  // this node has that database
    bool has_site_state = false;
    log::Ancestry ancestry;
    std::optional<log::Position> last_write;  // as in Restored
    bool was_watched = false;
    bool was_repaired = false;
    bool is_of_valkey = false;
    bool is_of_luajit = false;  // a version of Banyan whose scripts ran in LuaJIT wrote the file
    bool has_local_writes = false;   // see persist::RdbInfo
    std::optional<UnixMs> as_of_ms;  // see persist::RdbInfo
  };
  const Origin& origin() const { return origin_; }
  // Functions, indexes, and what the site knew. Alone on the node, with the data.
  void adopt_rest(Node& node);

 private:
  void on_version(int version) override { version_ = version; }
  Result<> on_aux(Bytes key, Bytes value) override;
  Result<> on_select(std::uint64_t db) override;
  Result<> on_resize(std::uint64_t keys, std::uint64_t keys_with_expiry) override;
  Result<> on_key(const persist::RdbKey& key) override;
  std::optional<persist::LargeValue::Options> on_large_value(Bytes key) override;
  Result<> on_function(Bytes code) override;
  Result<> on_indexes(std::uint64_t db, std::span<const Bytes> command) override;
  Result<> on_last_key() override;
  Result<> on_end() override;
  void keep_indexed_values();
  void ask_whether_to_keep();

  EntryMaker maker_;
  HistoryObserver* site_;
  KeepsKeys keeps_keys_;
  std::optional<std::int64_t> used_bytes_;
  std::unique_ptr<HistoryObserver::Loaded> site_state_;
  persist::ForeignKeys foreign_;
  int version_ = 0;
  std::size_t database_ = 0;
  std::uint64_t keys_seen_ = 0;
  Origin origin_;
  scripts::FunctionLibraries functions_;
  search::Catalogs catalogs_;
  std::map<std::uint64_t, search::SavedGraphs> graphs_;  // by database
  std::set<std::string> unknown_aux_;
};

Restored restored_by(const DataLoader& loader);
// Call this after loading data that `is_of_luajit`. It names the libraries whose results may
// differ.
void warn_of_changed_results(Node& node);

}  // namespace banyan::node

// SeriesCapture: takes a view of each series that a LabelQuery matches, all as of one moment.
//
// How it works The partitions are read one after the other. If a slice does not suffice, a watcher
//              in each remaining partition reads it just before its first change
//              (data/time_series/label_index.h).
// Threads      advance() needs the locks of all partitions. Its first call may read them shared. A
//              watcher runs on the thread of a writer, and touches only the share of its partition.
#pragma once

#include "commands/database.h"
#include "data/time_series/label_index.h"
#include "data/time_series/queries/label_query.h"
#include "search/requests/parts.h"

namespace banyan::node {

class SeriesCapture : public std::enable_shared_from_this<SeriesCapture> {
 public:
  // Copies the words. Requires: they are a valid query.
  SeriesCapture(store::Keyspace& keyspace, unsigned database, std::span<const Bytes> words);

  const time_series::LabelQuery& query() const { return query_; }
  // Forgets what has been captured. `db` is needed for LATEST, which cannot be captured in slices.
  void begin(const search::Scope& scope, UnixMs now, commands::Database* db);
  const search::Scope& scope() const { return scope_; }

  enum class State : std::uint8_t { complete, incomplete, replaced };
  // The capture can go on after an incomplete one only if that `may_watch`. If the database has
  // been `replaced` meanwhile, it must begin again.
  State advance(std::int64_t& work, bool may_watch);

  // The views, by partition. The caller may take them when the capture is complete.
  std::vector<std::vector<time_series::View>>& views() { return views_; }

 private:
  std::int64_t capture(unsigned partition);
  bool is_visible(const time_series::Series& series) const;
  void watch_the_rest();

  store::Keyspace& keyspace_;
  const unsigned database_;
  const std::vector<std::string> words_;
  time_series::LabelQuery query_;
  std::vector<std::vector<std::uint64_t>> hashes_;  // of the values of each condition that selects

  search::Scope scope_;
  UnixMs now_ = 0;
  commands::Database* db_ = nullptr;
  const store::TableSet* tables_ = nullptr;
  unsigned next_ = 0;
  std::vector<std::vector<time_series::View>> views_;
  // By partition; empty until the first slice has ended. A watcher that has run sets its flag.
  std::vector<std::shared_ptr<time_series::LabelIndex::Watcher>> watchers_;
  std::vector<std::uint8_t> is_captured_;
};

}  // namespace banyan::node

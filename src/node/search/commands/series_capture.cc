#include "node/search/commands/series_capture.h"

#include <algorithm>

#include "commands/time_series/compaction.h"
#include "topology/slot_map.h"

namespace banyan::node {

using time_series::LabelIndex;

SeriesCapture::SeriesCapture(store::Keyspace& keyspace, unsigned database,
                             std::span<const Bytes> words)
    : keyspace_(keyspace),
      database_(database),
      words_(words.begin(), words.end()),
      query_(*time_series::parse_label_query(search::views_of(words_))) {
  for (const time_series::Condition& condition : query_.conditions) {
    if (!condition.selects()) continue;
    std::vector<std::uint64_t>& hashes = hashes_.emplace_back();
    for (const Bytes value : condition.values)
      hashes.push_back(LabelIndex::hash_of({condition.label, value}, keyspace.secret()));
  }
}

void SeriesCapture::begin(const search::Scope& scope, UnixMs now, commands::Database* db) {
  scope_ = scope;
  now_ = now;
  db_ = db;
  tables_ = &keyspace_.database(database_);
  next_ = 0;
  views_.assign(keyspace_.partition_count(), {});
  watchers_.clear();
}

bool SeriesCapture::is_visible(const time_series::Series& series) const {
  const Bytes name = series.identity().name();
  if (scope_.slot_count != 0 &&
      (topology::is_control_key(name) || !scope_.slots[topology::slot_of(name, scope_.slot_count)]))
    return false;
  const store::Key key = keyspace_.key(name);
  const store::Table& table = tables_->table(key.table);
  if (table.expiring_count() == 0) return true;
  const store::Table::Slot slot = table.find(key.text, key.hash);
  return slot && !slot.entry()->is_expired(now_);
}

// The condition with the fewest series here provides the candidates. Returns the work.
std::int64_t SeriesCapture::capture(unsigned partition) {
  constexpr std::int64_t kWorkOfCandidate = 200, kWorkOfValue = 20;
  const LabelIndex* const index = tables_->labels(partition);
  if (index == nullptr) return 1;
  std::int64_t work = 0;
  const auto estimate = [&](const std::vector<std::uint64_t>& hashes) {
    std::size_t sum = 0;
    for (const std::uint64_t hash : hashes) sum += index->estimate(hash);
    work += kWorkOfValue * std::ssize(hashes);
    return sum;
  };
  for (const std::uint64_t hash : *std::ranges::min_element(hashes_, {}, estimate))
    index->for_each(hash, [&](const time_series::Series& series) {
      work += kWorkOfCandidate;
      if (!query_.matches(series.identity()) || !is_visible(series)) return;
      time_series::View& view = views_[partition].emplace_back(series.view());
      if (db_ != nullptr) view.latest = series_commands::latest_sample(*db_, series);
    });
  return work;
}

void SeriesCapture::watch_the_rest() {
  watchers_.resize(views_.size());
  is_captured_.assign(views_.size(), 1);
  for (unsigned partition = next_; partition < views_.size(); ++partition) {
    LabelIndex* const index = tables_->labels(partition);
    if (index == nullptr) continue;
    is_captured_[partition] = 0;
    watchers_[partition] =
        std::make_shared<LabelIndex::Watcher>([weak = weak_from_this(), partition] {
          const std::shared_ptr<SeriesCapture> self = weak.lock();
          if (self == nullptr) return;
          (void)self->capture(partition);
          self->is_captured_[partition] = 1;
        });
    index->watch(watchers_[partition]);
  }
}

SeriesCapture::State SeriesCapture::advance(std::int64_t& work, bool may_watch) {
  constexpr std::int64_t kWorkOfView = 200;
  for (; next_ < views_.size(); ++next_) {
    if (work <= 0 && db_ == nullptr) {
      if (watchers_.empty() && may_watch) watch_the_rest();
      return State::incomplete;
    }
    if (watchers_.empty()) {
      work -= capture(next_);
      continue;
    }
    if (is_captured_[next_] != 0) continue;
    if (LabelIndex* const index = keyspace_.database(database_).labels(next_))
      index->run_watchers();
    if (is_captured_[next_] == 0) return State::replaced;
    work -= kWorkOfView * std::ssize(views_[next_]);
  }
  return State::complete;
}

}  // namespace banyan::node

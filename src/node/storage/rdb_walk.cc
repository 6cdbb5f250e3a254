#include "node/storage/rdb_walk.h"

#include <algorithm>
#include <iterator>
#include "data/persist/saved_indexes.h"

#include "base/spare_room.h"
#include "commands/lfu.h"
#include "data/persist/saved_indexes.h"
#include "data/persist/value_module.h"
#include "node/search/search_driver.h"
#include "node/storage/transit.h"

namespace banyan::node {

namespace {

// Returns the oldest version of the format that has all the opaque types in the keyspace.
int version_of_opaque_types(const store::Keyspace& keyspace) {
  int version = persist::kRdbVersionWritten;
  for (const values::Type type : values::kOpaqueTypes)
    if (keyspace.has(store::rarity_of(type)))
      version = std::max(version, rdb_version_for(persist::opaque_rdb_type(type)));
  return version;
}

// Neither Redis 7 nor Valkey could read a file with a newer type, so their formats do not apply.
RdbWalk::Options with_possible_format(const store::Keyspace& keyspace, RdbWalk::Options walk) {
  if (version_of_opaque_types(keyspace) > persist::kRdbVersionWritten)
    walk.encoding.format = config::RdbFormat::automatic;
  return walk;
}

// A reader that does not know an encoding must find out at the beginning of the file.
persist::RdbEncoder::Options encoding_of(const store::Keyspace& keyspace,
                                         const RdbWalk::Options& walk) {
  persist::RdbEncoder::Options options = walk.encoding;
  if (walk.format != nullptr) return {.checksum = false};
  for (unsigned i = 0; i < keyspace.database_count(); ++i)
    if (keyspace.database(i).has_expiring_fields())
      options.version = options.format == config::RdbFormat::valkey
                            ? persist::kRdbVersionOfValkey
                            : persist::kRdbVersionWithFieldExpiry;
  if (options.format != config::RdbFormat::automatic) return options;
  if (keyspace.has(store::Rarity::stream_with_producers))
    options.version = persist::kRdbVersionWithProducers;
  if (keyspace.has(store::Rarity::stream_with_released))
    options.version = persist::kRdbVersionWithReleased;
  options.version = std::max(options.version, version_of_opaque_types(keyspace));
  return options;
}

}  // namespace

RdbWalk::RdbWalk(Node& node, const Options& options, UnixMs now)
    : keyspace_(node.keyspace()),
      spool_(node.transit().spool()),
      cold_(node, spool_),
      losses_seen_(spool_.losses()),
      options_(with_possible_format(keyspace_, options)),
      now_(now),
      encoder_(ends_, encoding_of(keyspace_, options_)),
      open_chunk_(keyspace_.snapshots().memory(), 2 * kChunkBytes),
      announced_(keyspace_.database_count()) {
  if (options.format != nullptr) {
    options_.info.site_state = nullptr;
    options.format->begin(ends_);
  } else {
    encoder_.begin(options.info);
    for (const std::string& library : options.functions) encoder_.function(library);
    for (const auto& [database, catalog] : node.search().catalogs())
      if (options.with_keys) encoder_.aux(persist::aux_of_indexes(database), catalog);
  }
  walk_ = keyspace_.begin_walk(*this, options.only);
  keys_total_ = walk_->keys_total();
}

RdbWalk::~RdbWalk() { CHECK(is_over()); }

// A target that was not added yet may be dropped at the cut, before the others are added: those
// need the whole snapshot.
void RdbWalk::drop_target(RdbTarget& target) {
  if (std::erase(targets_, &target) != 0 && targets_.empty()) abandon();
}

void RdbWalk::abandon() {
  targets_.clear();
  options_.info.site_state = nullptr;
  if (walk_ == nullptr) return;
  keyspace_.snapshots().abandon(*walk_);
  chunks_ = no_chunks();  // no writer is left
  aside_ = no_chunks();
  half_ = nullptr;
  cold_.clear();
  std::ranges::move(kept_, std::back_inserter(written_));
  kept_.clear();
}

void RdbWalk::lose(Error error) {
  std::vector<RdbTarget*> targets = targets_;
  abandon();
  targets_ = std::move(targets);
  outcome_ = std::unexpected(std::move(error));
}

void RdbWalk::select(std::string& out, unsigned database) {
  CHECK(database < announced_.size());
  database_ = static_cast<int>(database);
  if (options_.format != nullptr) return options_.format->select(out, database);
  persist::append_select_db(out, database);
  if (!announced_[database]) {
    const store::TableSet& tables = keyspace_.database(database);
    persist::append_resize_db(out, tables.size(), tables.expiring_count());
    announced_[database] = true;
  }
}

[[gnu::always_inline]] inline void RdbWalk::begin_entry(std::string& out, unsigned database,
                                                        const store::Entry& entry) {
  if (database_ != static_cast<int>(database)) [[unlikely]]
    select(out, database);
  if (options_.format != nullptr) [[unlikely]]
    return;
  persist::RdbKeyMeta meta;
  if (entry.has_expiry()) meta.expires_at = entry.expiry();
  if (options_.with_access) {
    if (options_.lfu) {
      meta.frequency = static_cast<std::uint8_t>(entry.access() & 0xff);
    } else {
      const auto clock = static_cast<std::uint32_t>(now_ / 1000) & 0xffffff;
      meta.idle_seconds = (clock - entry.access()) & 0xffffff;
    }
  }
  persist::append_key(out, persist::rdb_type(entry, options_.encoding.format), entry.key(), meta,
                      options_.encoding.compression);
}

// Runs under the walk's lock, on the first worker that reaches the bucket.
bool RdbWalk::on_entry(unsigned database, store::Entry& entry, std::size_t& work) {
  if (!options_.with_keys) [[unlikely]]
    return true;
  if (entry.is_cold()) [[unlikely]] {
    cold_.push(database, entry);
    return true;
  }
  if (work >= kUrgentWork && (half_ == &entry || store::is_worth_a_reader(entry))) [[unlikely]] {
    keep(database, entry);
    return true;
  }
  if (half_ == &entry) [[unlikely]]
    return go_on(work);
  Chunks& chunks = half_ == nullptr ? chunks_ : aside_;
  begin_entry(chunks.room(), database, entry);
  persist::ValueProgress progress;
  if (write(chunks.open, entry, progress, work)) [[likely]]
    return true;
  if (write_on(chunks, entry, progress, work)) return true;
  half_ = &entry;
  half_progress_ = progress;
  return false;
}

// Writes a piece of the value, at most a chunk. True if it was the last.
[[gnu::always_inline]] inline bool RdbWalk::write(std::string& out, const store::Entry& entry,
                                                  persist::ValueProgress& progress,
                                                  std::size_t& work) const {
  const std::size_t piece = std::min(work, kChunkBytes);
  progress.work = piece;
  const persist::ValueForm form{options_.encoding.compression, options_.encoding.format};
  const bool is_through = options_.format != nullptr
                              ? options_.format->append(out, entry, progress)
                              : persist::append_value(out, entry, form, progress);
  DCHECK(progress.work <= piece);
  work -= piece - progress.work;
  return is_through;
}

// Writes pieces until the value is complete, or until `work` is used up: then returns false.
[[gnu::noinline]] bool RdbWalk::write_on(Chunks& chunks, const store::Entry& entry,
                                         persist::ValueProgress& progress,
                                         std::size_t& work) const {
  while (work > 0)
    if (write(chunks.room(), entry, progress, work)) return true;
  return false;
}

[[gnu::noinline]] void RdbWalk::keep(unsigned database, store::Entry& entry) {
  const bool is_half = half_ == &entry;
  Kept& kept = is_half ? kept_.emplace_front(database, store::EntryReader(entry))
                       : kept_.emplace_back(database, store::EntryReader(entry));
  kept.reader.charge_to(keyspace_.snapshots().memory());
  if (!is_half) return;
  half_ = &kept.reader.entry();
  persist::go_on_with(*half_, entry, half_progress_);
}

// Writes a piece of the kept values. False if there are none, or another value must be finished
// first.
bool RdbWalk::write_kept() {
  bool wrote = false;
  walk_->locked([&] {
    if (kept_.empty()) return;
    const auto& [database, reader] = kept_.front();
    if (half_ != nullptr && half_ != &reader.entry()) return;
    wrote = true;
    if (half_ == nullptr) {
      begin_entry(chunks_.room(), database, reader.entry());
      half_ = &reader.entry();
      half_progress_ = {};
    }
    std::size_t work = kWorkPerPiece;
    if (!go_on(work)) return;
    written_.push_back(std::move(kept_.front()));
    kept_.pop_front();
  });
  return wrote;
}

// Writes one value that has come from the disk. The result is `awaited` if there is none, and the
// walk has nothing better to do than to wait for one.
RdbWalk::Cold RdbWalk::write_cold() {
  bool is_inside_value = false;
  walk_->locked([&] { is_inside_value = half_ != nullptr; });
  if (is_inside_value) return Cold::postponed;
  const bool is_complete = walk_->next_table() == nullptr;
  const Result<ColdQueue::Value> value = cold_.next(is_complete);
  if (!value) return lose(value.error()), Cold::postponed;
  if (value->entry == nullptr)
    return is_complete || cold_.is_long() ? Cold::awaited : Cold::postponed;
  walk_->locked([&] {
    begin_entry(chunks_.room(), value->database, *value->entry);
    persist::ValueProgress progress;
    std::size_t work = kUrgentWork;
    CHECK(write_on(chunks_, *value->entry, progress, work));
  });
  return Cold::written;
}

// Writes the next piece of the site's state, which follows the last key. Returns false if there is
// nothing left to write.
bool RdbWalk::write_site_state() {
  std::shared_ptr<persist::LongAux>& state = options_.info.site_state;
  if (state == nullptr) return false;
  walk_->locked([&] {
    if (!state->append_some(chunks_.room())) state = nullptr;
  });
  return true;
}

// Writes the next piece of a graph of vectors, as it is now and not as it was at the cut. Returns
// false if there is nothing left to write.
bool RdbWalk::write_graphs() {
  if (!options_.with_keys || options_.format != nullptr || options_.only != nullptr ||
      targets_.empty())
    return false;
  for (; graphs_database_ < announced_.size(); ++graphs_database_, graph_writer_ = {}) {
    const search::Indexes* const indexes =
        search::Indexes::of(keyspace_.database(graphs_database_));
    const std::string field = indexes == nullptr ? "" : graph_writer_.next_field(*indexes);
    if (field.empty()) continue;
    walk_->locked([&] { persist::append_graph_field(chunks_.room(), graphs_database_, field); });
    return true;
  }
  return false;
}

[[gnu::noinline]] bool RdbWalk::go_on(std::size_t& work) {
  if (!write_on(chunks_, *half_, half_progress_, work)) return false;
  half_ = nullptr;
  chunks_.append(std::exchange(aside_, no_chunks()));
  return true;
}

void RdbWalk::Chunks::close() {
  if (!full.empty()) free_spare_room(open);  // it may have to wait for long
  full.push_back(spool->keep(std::exchange(open, {})));
  open.reserve(2 * kChunkBytes - 1);
}

ParcelPtr RdbWalk::Chunks::take_first() {
  CHECK(!empty());
  if (full.empty()) close();
  ParcelPtr first = std::move(full.front());
  full.pop_front();
  return first;
}

void RdbWalk::Chunks::append(Chunks&& others) {
  if (others.empty()) return;
  if (!open.empty()) close();
  std::ranges::move(others.full, std::back_inserter(full));
  open = std::move(others.open);
}

// Hands out the next chunk if it is full or, at the end of the stream, not empty.
bool RdbWalk::hand_out(bool last) {
  ParcelPtr parcel;
  walk_->locked([&] {
    const bool is_full = !chunks_.full.empty() || chunks_.open.size() >= kChunkBytes;
    if (is_full || (last && !chunks_.empty())) parcel = chunks_.take_first();
  });
  if (parcel == nullptr) return false;
  const Result<Chunk> chunk = parcel->read();
  if (!chunk) {
    lose(chunk.error());
    return false;
  }
  encoder_.pass(**chunk);
  give(*chunk);
  return true;
}

void RdbWalk::give_encoded() {
  auto chunk = std::make_shared<std::string>();
  encoder_.take(*chunk);
  give(chunk);
}

void RdbWalk::give(const Chunk& chunk) {
  if (!outcome_) return;
  const std::vector<RdbTarget*> targets = targets_;
  for (RdbTarget* target : targets) target->on_chunk(chunk);
}

bool RdbWalk::is_target_behind() const {
  return outcome_ && std::ranges::any_of(targets_, [](const RdbTarget* target) {
           return target->bytes_behind() > kBehindBytesMax;
         });
}

// The old values that readers keep can go to disk only as chunks. Returns false if there are none.
bool RdbWalk::write_ahead() {
  bool has_readers = false;
  walk_->locked([&] { has_readers = !kept_.empty(); });
  if (has_readers && !write_kept()) write_piece();  // another value is half written
  return has_readers;
}

bool RdbWalk::step(Worker& worker, Duration budget, KeyDelay* delay) {
  if (is_over()) return false;
  if (delay != nullptr && (!delay->is_on() || targets_.empty() || !outcome_)) delay = nullptr;
  const Worker::Inside inside(worker);
  if (std::exchange(losses_seen_, spool_.losses()) != spool_.losses() && is_target_behind())
    lose(Error(Errc::err, spool_.loss()));
  const Instant end = worker.loop().precise_now() + budget;
  if (worker.loop().now() >= next_release_) release_written(worker);
  if (encoder_.size() != 0) give_encoded();
  do {
    if (is_target_behind()) {
      if (spool_.wants_more() && write_ahead()) continue;
      return false;
    }
    if (hand_out(false)) continue;
    if (delay != nullptr && delay->must_wait()) return false;
    if (write_kept()) continue;
    if (const Cold cold = cold_.empty() ? Cold::postponed : write_cold(); cold != Cold::postponed) {
      if (cold == Cold::awaited) return false;
      continue;
    }
    if (walk_->next_table() == nullptr) {
      if (write_site_state() || write_graphs()) continue;
      finish(worker);
      return false;
    }
    delay == nullptr ? write_piece() : write_piece(*delay);
  } while (worker.loop().precise_now() < end);
  return true;
}

void RdbWalk::save_buckets(std::uint32_t count, std::size_t& work) {
  const store::LockSet lock = store::lock_of_table(walk_->next_table_index());
  keyspace_.lock(lock);
  walk_->step(count, work, keyspace_.snapshots());
  keyspace_.unlock(lock);
}

// Writes one piece of a big value, or a few buckets of small ones.
void RdbWalk::write_piece() {
  std::size_t work = kWorkPerPiece;
  for (int round = 0; round < 4 && work > 0 && walk_->next_table() != nullptr; ++round)
    save_buckets(kBucketsPerStep, work);
}

// At most one bucket, so that the delay applies after few keys.
void RdbWalk::write_piece(KeyDelay& delay) {
  std::size_t work = kWorkPerPiece;
  std::uint64_t before = 0, after = 0;
  walk_->locked([&] { before = walk_->keys_done(); });
  save_buckets(1, work);
  walk_->locked([&] { after = walk_->keys_done(); });
  if (after != before) delay.add(after - before);
}

void RdbWalk::finish(Worker& worker) {
  CHECK(half_ == nullptr && aside_.empty() && kept_.empty() && cold_.empty());
  cold_.clear();
  walk_->locked([&] { CHECK(targets_.empty() || !outcome_ || walk_->keys_done() == keys_total_); });
  while (hand_out(true)) {
  }
  options_.format != nullptr ? options_.format->end(ends_) : encoder_.end();
  give_encoded();
  worker.alone([&] {
    keyspace_.snapshots().finish(walk_);
    release_written(worker);
  });
  std::shared_ptr<store::Walk> walk = std::exchange(walk_, nullptr);
  const std::vector<RdbTarget*> targets = std::exchange(targets_, {});
  for (RdbTarget* target : targets)
    outcome_ ? target->on_end() : target->on_failure(outcome_.error());
  // This may be the last reference to flushed tables: freeing them may take long.
  worker.loop().offload([walk = std::move(walk)]() mutable { walk = nullptr; }, [] {});
}

// The readers may have the last references to deleted or changed values.
void RdbWalk::release_written(Worker& worker) {
  if (written_.empty()) return;
  next_release_ = worker.loop().now() + kReleasePeriod;
  worker.alone([&] {
    for (Kept& kept : written_) kept.reader.end();
    worker.loop().offload([written = std::exchange(written_, {})]() mutable { written.clear(); },
                          [] {});
  });
}

}  // namespace banyan::node

#include "node/storage/persistence.h"

#include "base/amounts.h"
#include "node/clients/all_workers.h"
#include "node/node.h"
#include "node/storage/aof.h"
#include "node/storage/snapshots.h"

namespace banyan::node {

namespace {
constexpr std::size_t kLoadSliceBytes = 256 * 1024;
constexpr Duration kSaveRetryPause = 5s;  // after a save that failed
}  // namespace

Persistence::Persistence(Node& node)
    : node_(node),
      directory_(node.env().files(), node.settings().persistence),
      delay_(node.env().main_loop(), node.settings().persistence.key_load_delay) {}

DataLoader::Options Persistence::loader_options() const {
  const config::Settings& s = node_.settings();
  return {.keep_expired = !s.replication.primary_host.empty() || s.replication.needs_quorum() ||
                          !s.replication.active.name.empty(),
          .lfu = node_.main_worker().dispatcher().context().lfu,
          .verify_checksum = s.persistence.rdb_checksum,
          .now = node_.env().unix_ms(),
          .limits = node_.main_worker().dispatcher().context().limits,
          .helpers = loading_helpers(node_),
          .disk = &node_.data_disk()};
}

Result<> Persistence::start_loading() {
  CHECK(loader_ == nullptr && !is_loading());
  stats_ = {.started = node_.main_worker().loop().now()};
  directory_.open();
  const FileLocks& locks = node_.snapshots().locks();
  choice_ = std::make_unique<DataChoice>(node_, directory_, node_.snapshots().path(),
                                         locks.may_use_aof());
  TRY(const DataSource source, choice_->begin());
  if (source != DataSource::nothing) return open(source);
  choice_.reset();
  TRY_DO(directory_.end_restore());
  const std::string& inherited = locks.inherited_snapshot();
  if (inherited.empty() || !node_.env().files().exists(inherited)) return {};
  choice_ = std::make_unique<DataChoice>(node_, directory_, inherited, false);
  on_new_data();
  return open(DataSource::snapshot);
}

Result<> Persistence::open(DataSource source) {
  if (source == DataSource::undecided) return {};
  if (source == DataSource::append_only_file) {
    TRY(aof_, AofLoader::open(node_, loader_options()));
    if (aof_ == nullptr) return fail("The append-only file was removed during the start.");
    return {};
  }
  const std::string& path = choice_->snapshot();
  loader_ = std::make_unique<DataLoader>(node_.keyspace(), loader_options(),
                                         node_.log_history().observer());
  TRY_IN(
      reader_,
      persist::RdbFileReader::open(node_.env().files(), path, loader_->sink(),
                                   {.verify_checksum = node_.settings().persistence.rdb_checksum}),
      "Cannot load the snapshot");
  return {};
}

// The amount to load before the loop runs again.
std::size_t Persistence::slice_bytes() const {
  const std::int64_t interval = node_.settings().persistence.loading_events_interval_bytes;
  return std::min(kLoadSliceBytes, static_cast<std::size_t>(interval));
}

Result<bool> Persistence::load_slice(persist::RdbFileReader& reader, const DataLoader& loader) {
  const std::uint64_t before = loader.keys_seen();
  TRY(const bool done, reader.load_some(slice_bytes()));
  if (delay_.is_on()) delay_.add(loader.keys_seen() - before);
  return done;
}

Result<bool> Persistence::load_aof_slice() {
  const std::uint64_t before = aof_->keys_seen();
  TRY(const bool done, aof_->load_some(slice_bytes()));
  if (done) TRY_DO(aof_->settle());
  if (delay_.is_on()) delay_.add(aof_->keys_seen() - before);
  return done;
}

// Returns true when all data are loaded.
Result<bool> Persistence::go_on() {
  if (aof_ != nullptr) return load_aof_slice();
  if (reader_ != nullptr) return load_slice(*reader_, *loader_);
  TRY(const DataSource source, choice_->go_on());
  TRY_DO(open(source));
  return false;
}

bool Persistence::step() {
  if (!is_loading() || delay_.must_wait()) return false;
  const Result<bool> done = go_on();
  if (!done) {
    if (reader_ == nullptr) {
      node_.logger().warning("{}", done.error().describe());
    } else {
      node_.logger().warning("Cannot load the snapshot {}: {}.", choice_->snapshot(),
                             done.error().describe());
      node_.logger().warning(
          "The server exits because it cannot load its data. Check the file with banyan-check, or "
          "restore a backup.");
    }
    aof_.reset();
    reader_.reset();
    choice_.reset();
    node_.env().stop(1);
    return false;
  }
  if (!*done) return true;
  if (!delay_.must_wait()) finish_loading();
  return false;
}

Persistence::LoadStats Persistence::load_stats() const {
  LoadStats now = stats_;
  if (aof_ != nullptr) {
    now.bytes_total = aof_->bytes_total();
    now.bytes_read = aof_->bytes_read();
    now.keys_loaded = aof_->keys_seen();
  } else if (reader_ != nullptr) {
    now.bytes_total = reader_->bytes_total();
    now.bytes_read = reader_->bytes_read();
    now.keys_loaded = loader_->keys_loaded();
    now.keys_expired = loader_->keys_expired();
  }
  return now;
}

void Persistence::finish_loading() {
  stats_ = load_stats();
  const Duration took = node_.main_worker().loop().precise_now() - stats_.started;
  Restored restored = aof_ ? aof_->take_restored() : adopt_snapshot();
  node_.logger().notice("Loaded the {} in {:.3f} seconds.", aof_ ? "append-only file" : "snapshot",
                        std::chrono::duration<double>(took).count());
  if (restored.is_of_luajit) warn_of_changed_results(node_);
  if (directory_.is_restoring()) {
    restored.origin = Restored::Origin::backup;
    on_new_data();
  }
  aof_.reset();
  choice_.reset();
  node_.on_loaded(restored);
  // The snapshot with the new history must be complete before a replica gets a copy.
  if (has_new_data_ && !node_.policy().loading) tick();
}

Restored Persistence::adopt_snapshot() {
  reader_.reset();
  node_.main_worker().alone([&] {
    (void)node_.keyspace().exchange(loader_->take());
    loader_->adopt_rest(node_);
  });
  loader_->report(node_.logger());
  const std::size_t empty = loader_->empty().size();
  node_.logger().notice("Read {} from the snapshot, and found {}{}.",
                        counted(stats_.keys_loaded, "key"),
                        counted(stats_.keys_expired, "expired key"),
                        empty == 0 ? "" : " and " + counted(empty, "empty key"));
  const std::unique_ptr<DataLoader> loader = std::move(loader_);
  Restored restored = restored_by(*loader);
  restored.may_hide_group = choice_->may_hide_group();
  return restored;
}

Result<> Persistence::reload() {
  DataLoader::Options options = loader_options();
  options.keep_expired = true;  // our replicas still have them
  DataLoader loader(node_.keyspace(), options, node_.log_history().observer());
  TRY(auto reader, persist::RdbFileReader::open(node_.env().files(), node_.snapshots().path(),
                                                loader.sink(), {}));
  while (true) {
    TRY(const bool done, load_slice(*reader, loader));
    if (const Duration left = delay_.left(); left > Duration{0}) node_.env().main_loop().hang(left);
    if (done) break;
  }
  node_.main_worker().alone([&] {
    (void)node_.keyspace().exchange(loader.take());
    loader.adopt_rest(node_);
  });
  return {};
}

// Alone on the node. The loaded commands are not logged again.
Result<> Persistence::reload_aof() {
  node_.aof().write();
  TRY(const auto loader, AofLoader::open(node_, loader_options()));
  if (loader == nullptr) return fail("there is no append-only file");
  const bool was_loading = std::exchange(node_.policy().loading, true);
  node_.policy().refresh();
  DataLoader::Content old =
      node_.keyspace().exchange(DataLoader(node_.keyspace(), loader_options()).take());
  const scripts::FunctionLibraries old_functions = node_.shared().functions;
  node_.shared().functions.clear();
  Result<bool> done = false;
  while (done && !*done) done = loader->load_some(kLoadSliceBytes);
  if (!done) {
    (void)node_.keyspace().exchange(std::move(old));
    node_.shared().functions.replace_by(old_functions);
  }
  node_.policy().loading = was_loading;
  node_.policy().refresh();
  if (!done) return std::unexpected(done.error());
  return {};
}

void Persistence::tick() {
  const Snapshots& snapshots = node_.snapshots();
  if (snapshots.is_running() || snapshots.is_torn() || is_loading()) return;
  const Instant now = node_.main_worker().loop().now();
  if (!snapshots.stats().last_ok() && now - snapshots.stats().last_attempt < kSaveRetryPause)
    return;
  if (node_.policy().save_failed) {
    node_.logger().notice("Retrying the failed snapshot. Writes are refused until it succeeds.");
    return (void)node_.snapshots().start_file({});
  }
  const config::Persistence& settings = node_.settings().persistence;
  if (std::exchange(has_new_data_, false) && !settings.save_points.empty() &&
      !settings.append_only) {
    node_.logger().notice(
        "Saving a snapshot, because this server has taken over data that its last one lacks.");
    return (void)node_.snapshots().start_file({});
  }
  const auto changes =
      static_cast<std::int64_t>(count_changes(node_) - snapshots.stats().dirty_at_save);
  const Duration elapsed = now - snapshots.stats().last_save;  // whatever happens to the clock
  for (const config::SavePoint& point : settings.save_points) {
    if (changes < point.changes || elapsed < std::chrono::seconds(point.seconds)) continue;
    node_.logger().notice("Saving a snapshot, because the save point of {} and {} is reached.",
                          counted(point.changes, "change"), counted(point.seconds, "second"));
    (void)node_.snapshots().start_file({});
    return;
  }
}

}  // namespace banyan::node

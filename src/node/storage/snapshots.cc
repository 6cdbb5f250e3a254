#include "node/storage/snapshots.h"

#include "data/persist/aof_record.h"
#include "node/clients/all_workers.h"
#include "node/clients/pause.h"
#include "node/node.h"
#include "node/storage/command_format.h"
#include "node/storage/transit.h"

namespace banyan::node {

namespace {
constexpr Duration kSlice = 150us;
// The pause between two slices, in which clients are served. A thread that never sleeps would lose
// its share of the processor to other programs, and its clients would wait.
constexpr Duration kRest = 2 * kSlice;
}  // namespace

// Writes the chunks to the file. The state that the background thread uses outlives the target,
// because a save may be cancelled, or the node destroyed, during a write.
class Snapshots::FileTarget final : public RdbTarget {
 public:
  FileTarget(Snapshots& owner, Loop& loop, std::unique_ptr<persist::RdbFileWriter> writer)
      : owner_(owner), loop_(loop), shared_(std::make_shared<Shared>(owner.node_)) {
    shared_->writer = std::move(writer);
    shared_->committing = owner.committing_;
    shared_->target = this;
  }
  // From here on no file is put in place, except by a commit that has begun: the disk may be slow,
  // and clients wait for us. Later saves come after it in any case.
  ~FileTarget() {
    shared_->cancelled = true;
    shared_->target = nullptr;
    loop_.offload([shared = shared_] { shared->writer.reset(); }, [] {});
  }

  void on_chunk(const Chunk& chunk) override {
    behind_ += chunk->size();
    loop_.offload(
        [shared = shared_, chunk, &env = owner_.node_.env()] {
          if (!shared->result) return;
          shared->charge.measure(env.thread_memory(),
                                 [&] { shared->result = shared->writer->append(*chunk); });
        },
        [shared = shared_, size = chunk->size()] {
          if (shared->target == nullptr) return;
          CHECK(shared->target->behind_ >= size);
          shared->target->behind_ -= size;
          shared->target->written_ += static_cast<std::int64_t>(size);
        });
  }
  void on_end() override {
    loop_.offload(
        [shared = shared_] {
          const std::lock_guard lock(*shared->committing);
          if (shared->result && !shared->cancelled) shared->result = shared->writer->commit();
          shared->bytes = static_cast<std::int64_t>(shared->writer->bytes_written());
          shared->writer.reset();
        },
        [shared = shared_] {
          if (shared->target == nullptr) return;
          CHECK(shared->target->behind_ == 0);
          const bool ok = shared->result.has_value();
          const std::string error = ok ? "" : shared->result.error().describe();
          shared->target->owner_.on_file_over(ok, error, shared->bytes);
        });
  }
  void on_failure(const Error& error) override {
    loop_.offload([shared = shared_, error] { shared->result = std::unexpected(error); }, [] {});
    on_end();
  }
  std::size_t bytes_behind() const override { return behind_; }
  std::int64_t written() const { return written_; }

 private:
  struct Shared {
    explicit Shared(Node& node) : charge(node.keyspace().snapshots().memory()) {}
    store::Charge charge;                            // what the writer holds
    std::unique_ptr<persist::RdbFileWriter> writer;  // the background thread's
    Result<> result;
    std::int64_t bytes = 0;
    std::shared_ptr<std::mutex> committing;
    std::atomic<bool> cancelled = false;
    FileTarget* target = nullptr;  // the loop's thread only
  };
  Snapshots& owner_;
  Loop& loop_;
  std::shared_ptr<Shared> shared_;
  std::size_t behind_ = 0;
  std::int64_t written_ = 0;
};

Snapshots::Snapshots(Node& node)
    : node_(node), delay_(node.env().main_loop(), node.settings().persistence.key_save_delay) {
  stats_.last_save_ms = node.env().unix_ms();
  stats_.last_save = node.env().main_loop().now();
}

Snapshots::~Snapshots() {
  file_.reset();
  if (walk_ == nullptr) return;
  walk_->abandon();
  while (!walk_->is_over()) walk_->step(node_.main_worker(), 1s);
}

std::string Snapshots::path() const {
  const config::Persistence& settings = node_.settings().persistence;
  if (settings.rdb_file.empty()) return {};  // as with Redis, nothing is there and no save succeeds
  const std::string& directory = settings.directory;
  return directory + (directory.ends_with('/') ? "" : "/") + settings.rdb_file;
}

RdbWalk::Options Snapshots::options() const {
  const config::Settings& s = node_.settings();
  RdbWalk::Options options;
  options.encoding.compression = s.persistence.rdb_compression != config::Compression::no
                                     ? persist::Compression::lzf
                                     : persist::Compression::off;
  options.encoding.checksum = s.persistence.rdb_checksum;
  options.encoding.format = s.persistence.rdb_format;
  options.info = node_.rdb_info(kind_ == Kind::base);
  options.lfu = node_.main_worker().dispatcher().context().lfu;
  options.with_access = s.memory.max_bytes > 0 || s.memory.is_automatic;
  for (const auto& [name, library] : node_.shared().functions.all())
    options.functions.push_back(library->text);
  return options;
}

void Snapshots::begin(const std::function<void()>& at_cut, std::optional<Content> content,
                      bool as_commands) {
  const UnixMs now = node_.env().unix_ms();
  delay_.forget();
  node_.main_worker().alone([&] {
    RdbWalk::Options walk_options = options();  // with the position of the cut
    if (content) {
      walk_options.with_keys = content->with_keys;
      walk_options.encoding.format = content->format;
      if (content->is_compressed_later)
        walk_options.encoding.compression = persist::Compression::off;
    }
    if (as_commands) {
      const bool has_time = node_.settings().persistence.aof_timestamps;
      walk_options.format = std::make_shared<CommandFormat>(
          node_, walk_options, encodings::Division(),
          has_time ? fmt::format("{}{}\r\n", persist::kAofTimeMark, now / 1000) : "");
    }
    walk_ = std::make_unique<RdbWalk>(node_, walk_options, now);
    dirty_at_cut_ = count_changes(node_);
    node_.log().forget_database();
    at_cut();
  });
  started_ = node_.main_worker().loop().now();
}

Duration Snapshots::running_for() const {
  return is_running() ? node_.main_worker().loop().now() - started_ : Duration{0};
}

std::optional<std::int64_t> Snapshots::file_bytes() const {
  return file_ == nullptr ? std::nullopt : std::optional(file_->written());
}

// The node ends with this save: its log says so already.
bool Snapshots::is_last() const { return node_.pause().is_on(PausePurpose::shutdown); }

Result<> Snapshots::start_file(Over over, const std::function<void()>& at_cut) {
  kind_ = Kind::save;
  stats_.last_attempt = node_.main_worker().loop().now();
  Result<> started = start({}, std::move(over), at_cut);
  if (started && !is_last())
    node_.logger().notice("Saving the snapshot {} in the background.", saved_path_);
  return started;
}

void Snapshots::start_file_when_free(Over over) {
  is_file_wanted_ = true;
  if (over) wanted_over_ = std::move(over);
  tick();
}

void Snapshots::tick() {
  if (!is_file_wanted_ || is_running()) return;
  is_file_wanted_ = false;
  (void)start_file(std::exchange(wanted_over_, {}));
}

Result<> Snapshots::start_base(const Base& base, Over over, const std::function<void()>& at_cut) {
  kind_ = Kind::base;
  Result<> started = start(base, std::move(over), at_cut);
  if (started) node_.logger().notice("Rewriting the append-only file in the background.");
  return started;
}

Result<> Snapshots::start_copy(const std::string& path, Over over) {
  kind_ = Kind::copy;
  return start({path}, std::move(over), [] {});
}

// The path of a save depends on the lock that the node gets, so `file` does not name it.
Result<std::unique_ptr<persist::RdbFileWriter>> Snapshots::open(Base file) {
  if (is_torn_ && kind_ != Kind::copy)
    return fail(
        "this replica has only part of a transaction or of its data, and cannot save until it has "
        "completed a full synchronisation");
  if (kind_ == Kind::save) {
    if (node_.policy().loading) return fail("this server has not loaded all its data yet");
    TRY_DO(locks_.before_save());
    file.path = saved_path_ = path();
  }
  const config::Persistence& s = node_.settings().persistence;
  persist::RdbFileWriter::Options options;
  if (!(kind_ == Kind::base ? s.aof_incremental_fsync : s.rdb_incremental_fsync))
    options.sync_every_bytes = 0;
  return persist::RdbFileWriter::create(node_.env().files(), file.path, node_.env().process_id(),
                                        ++files_created_, options);
}

Result<> Snapshots::start(const Base& file, Over over, const std::function<void()>& at_cut) {
  CHECK(!is_running() && file_ == nullptr && !over_);
  auto writer = open(file);
  if (!writer) {
    node_.logger().warning("Cannot begin to write the snapshot: {}", writer.error().text());
    if (kind_ == Kind::save && !is_torn_) {
      ++stats_.failures_in_a_row;
      refresh_policy();
    }
    if (over) over(false, 0);
    return std::unexpected(writer.error());
  }
  file_ = std::make_unique<FileTarget>(*this, node_.env().main_loop(), *std::move(writer));
  over_ = std::move(over);
  begin(at_cut, std::nullopt, file.as_commands);
  walk_->add_target(*file_);
  node_.wake_main();
  return {};
}

void Snapshots::start_sockets(const std::vector<RdbTarget*>& targets, SocketSnapshotOwner& owner,
                              const std::function<void()>& at_cut, const Content& content) {
  CHECK(!is_running() && socket_owner_ == nullptr);
  kind_ = Kind::save;
  socket_owner_ = &owner;
  begin(at_cut, content);
  for (RdbTarget* target : targets) walk_->add_target(*target);
  node_.logger().notice("Streaming a snapshot to the replicas that wait for it.");
  node_.wake_main();
}

void Snapshots::drop_target(RdbTarget& target) {
  if (walk_ != nullptr) walk_->drop_target(target);
}

void Snapshots::stop() {
  cancel_file();
  if (walk_ == nullptr) return;
  walk_->abandon();
  while (!walk_->is_over()) walk_->step(node_.main_worker(), 1s);
  end_walk();
}

// The end of a walk without a file: into sockets, or cancelled.
void Snapshots::end_walk() {
  CHECK(file_ == nullptr);
  walk_.reset();
  // The callback may start the next snapshot at once, which must not be ended here.
  Over over = std::exchange(over_, nullptr);
  SocketSnapshotOwner* const owner = std::exchange(socket_owner_, nullptr);
  CHECK(!over || owner == nullptr);
  if (owner != nullptr) owner->on_socket_snapshot_over();
  if (over) over(false, 0);
}

bool Snapshots::cancel_scheduled() {
  if (Over over = std::exchange(wanted_over_, {})) over(false, 0);
  return std::exchange(is_file_wanted_, false);
}

void Snapshots::cancel_file() {
  if (file_ == nullptr) return;
  if (kind_ == Kind::save) node_.logger().notice("The background save was cancelled.");
  walk_->abandon();
  file_.reset();
  if (walk_->is_over()) end_walk();  // all but the last writes were done
}

bool Snapshots::step() {
  if (walk_ == nullptr) return false;
  Worker& worker = node_.main_worker();
  if (worker.loop().now() < rests_until_) return false;
  const std::uint64_t reads = worker.traffic().reads;
  const bool serves = std::exchange(reads_seen_, reads) != reads;
  if (walk_->step(worker, kSlice, &delay_)) {
    if (!serves || node_.pause().is_on(PausePurpose::shutdown)) return true;
    rests_until_ = worker.loop().precise_now() + kRest;
    worker.loop().call_at(rests_until_, [] {});  // the turn it makes goes on here
    return false;
  }
  if (walk_->is_over() && file_ == nullptr) end_walk();
  return false;
}

void Snapshots::on_file_over(bool ok, const std::string& error, std::int64_t bytes) {
  const Worker::Inside inside(node_.main_worker());
  CHECK(is_running() && walk_->is_over());
  file_.reset();
  if (kind_ != Kind::copy) node_.transit().disk().on_file_over(ok, bytes, kind_ == Kind::save);
  if (kind_ == Kind::save) {
    on_save_over(ok, error);
  } else if (!ok) {
    node_.logger().warning("Cannot write the {}: {}",
                           kind_ == Kind::base ? "base of the append-only file" : "snapshot",
                           error);
  }
  walk_.reset();
  if (over_) std::exchange(over_, nullptr)(ok, bytes);
}

void Snapshots::on_save_over(bool ok, const std::string& error) {
  stats_.failures_in_a_row = ok ? 0 : stats_.failures_in_a_row + 1;
  stats_.last_seconds = std::chrono::duration_cast<std::chrono::seconds>(running_for()).count();
  if (ok) {
    note_success();
    if (!is_last()) node_.logger().notice("The background save has finished.");
  } else {
    node_.logger().warning("The background save failed: {}", error);
  }
  refresh_policy();
}

void Snapshots::note_success() {
  ++stats_.saves;
  stats_.last_save_ms = node_.env().unix_ms();
  stats_.last_save = node_.main_worker().loop().now();
  stats_.dirty_at_save = dirty_at_cut_;
  node_.logger().notice("Saved the snapshot {}.", saved_path_);
}

Result<> Snapshots::save_now() {
  kind_ = Kind::save;
  if (Result<> written = write_now({}); !written) {
    node_.logger().warning("Cannot save the snapshot: {}", written.error().text());
    return written;
  }
  stats_.failures_in_a_row = 0;
  refresh_policy();
  note_success();
  return {};
}

Result<> Snapshots::write_base_now(const Base& base) {
  kind_ = Kind::base;
  return write_now(base);
}

Result<> Snapshots::write_now(const Base& file) {
  CHECK(!is_running());
  // A save that was cancelled too late must not replace this one.
  const std::lock_guard lock(*committing_);
  // A target that writes synchronously: no client is served meanwhile.
  struct Direct final : RdbTarget {
    std::unique_ptr<persist::RdbFileWriter> writer;
    Result<> result;
    void on_chunk(const Chunk& chunk) override {
      if (result) result = writer->append(*chunk);
    }
    void on_end() override {
      if (result) result = writer->commit();
    }
    void on_failure(const Error& error) override { result = std::unexpected(error); }
    std::size_t bytes_behind() const override { return 0; }
  } target;
  TRY(target.writer, open(file));
  begin([] {}, std::nullopt, file.as_commands);
  walk_->add_target(target);
  walk_->block_for_disk();
  while (!walk_->is_over()) {
    walk_->step(node_.main_worker(), 1s, &delay_);
    if (const Duration left = delay_.left(); left > Duration{0}) node_.env().main_loop().hang(left);
  }
  walk_.reset();
  const auto bytes = static_cast<std::int64_t>(target.writer->bytes_written());
  node_.transit().disk().on_file_over(target.result.has_value(), bytes, kind_ == Kind::save);
  return std::move(target.result);
}

void Snapshots::refresh_policy() {
  const config::Persistence& settings = node_.settings().persistence;
  const bool failed =
      settings.stop_writes_on_save_error && !settings.save_points.empty() && !stats_.last_ok();
  if (node_.policy().save_failed == failed) return;
  node_.main_worker().alone([&] {
    node_.policy().save_failed = failed;
    node_.policy().refresh();
  });
}

}  // namespace banyan::node

#include "node/storage/aof_loader.h"

#include "base/amounts.h"
#include "base/check.h"
#include "node/clients/worker.h"
#include "node/log/log_history.h"
#include "node/node.h"
#include "node/storage/replayed_writes.h"
#include "node/storage/stream_databases.h"
#include "protocols/active/journal/notes.h"
#include "resp/client_write.h"
#include "resp/index_writes.h"
#include "resp/receipt_note.h"

namespace banyan::node {

namespace {

double in_seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

// Commands for replicas only, which change no data.
bool is_for_replicas(Bytes name) {
  return equals_ignoring_case(name, "PING") || equals_ignoring_case(name, "REPLCONF");
}

// Subscribers got these when they were logged.
bool is_message(Bytes name) {
  return equals_ignoring_case(name, "PUBLISH") || equals_ignoring_case(name, "SPUBLISH");
}

constexpr std::size_t kTailPieceBytes = 64 * 1024;
// To copy more than the backlog takes would be long, and for nothing.
constexpr std::size_t kTailRecordBytesMax = 8 * 1024 * 1024;
constexpr std::size_t kSettledPieceBytes = 256 * 1024;

}  // namespace

persist::AofFolder aof_folder(Node& node) {
  const config::Persistence& s = node.settings().persistence;
  return {node.env().files(), s.directory, s.aof_directory, s.aof_file};
}

AofLoader::AofLoader(Node& node, const DataLoader::Options& options, persist::AofFolder folder,
                     persist::AofManifest manifest)
    : node_(node),
      options_(options),
      folder_(std::move(folder)),
      manifest_(std::move(manifest)),
      files_(manifest_.increments) {
  if (manifest_.base) files_.insert(files_.begin(), *manifest_.base);
  // Commands after the snapshot may refer to keys that have expired since.
  options_.keep_expired = true;
  session_.kind = commands::SessionKind::internal;
  session_.authenticated = true;
}

Result<std::unique_ptr<AofLoader>> AofLoader::open(Node& node, const DataLoader::Options& options) {
  persist::AofFolder folder = aof_folder(node);
  bool migrated = false;
  TRY(std::optional<persist::AofManifest> manifest, folder.open(migrated));
  if (migrated)
    node.logger().notice(
        "Moved the append-only file {}, which has the old single-file layout, into the directory "
        "{}.",
        folder.stem(), node.settings().persistence.aof_directory);
  if (!manifest || (!manifest->base && manifest->increments.empty())) return nullptr;
  std::unique_ptr<AofLoader> loader(
      new AofLoader(node, options, std::move(folder), *std::move(manifest)));
  for (const persist::AofFile& file : loader->files_) {
    TRY_IN(const auto opened, node.env().files().open_read(loader->folder_.path_of(file)),
           fmt::format("the append-only file {} cannot be opened", file.name));
    TRY(const std::uint64_t size, opened->size());
    loader->sizes_.push_back(size);
    loader->bytes_total_ += size;
  }
  return loader;
}

Result<bool> AofLoader::load_some(std::size_t max_bytes) {
  if (reader_ == nullptr) {
    if (next_ == files_.size()) return true;
    TRY_DO(open_next());
  }
  TRY(const bool at_end, reader_->load_some(max_bytes));
  TRY_DO(run_commands());
  if (at_end) TRY_DO(end_file());
  return false;
}

Result<> AofLoader::open_next() {
  CHECK(next_ < files_.size() && sizes_.size() == files_.size());
  const persist::AofFile& file = files_[next_++];
  has_commands_ = false;
  file_started_ = node_.main_worker().loop().precise_now();
  snapshot_ =
      std::make_unique<DataLoader>(node_.keyspace(), options_, node_.log_history().observer());
  TRY(reader_, persist::AofFileReader::open(
                   node_.env().files(), folder_.path_of(file), snapshot_->sink(),
                   {.verify_checksum = options_.verify_checksum}, *this, restored_.position));
  if (!reader_->begins_with_snapshot()) snapshot_.reset();
  const bool is_base = manifest_.base && file == *manifest_.base;
  if (snapshot_ && is_base && file.name.ends_with(".rdb")) {
    node_.logger().notice("Loading {}, the base of the append-only file, which is in RDB format.",
                          file.name);
  } else if (snapshot_) {
    node_.logger().notice("Loading the snapshot at the beginning of the append-only file {}.",
                          file.name);
  }
  return {};
}

Result<> AofLoader::end_file() {
  if (snapshot_) adopt_snapshot();
  const persist::AofVerdict verdict = reader_->verdict();
  if (verdict.end != persist::AofVerdict::End::whole) TRY_DO(cut(verdict));
  if (has_commands_) restored_.position = reader_->position();
  bytes_done_ += reader_->bytes_read();
  unsynced_from_ = reader_->unsynced_from();
  reader_.reset();
  const bool is_base = manifest_.base && name() == manifest_.base->name;
  node_.logger().notice("Loaded the {} file {} in {:.3f} seconds.", is_base ? "base" : "increment",
                        name(),
                        in_seconds(node_.main_worker().loop().precise_now() - file_started_));
  return {};
}

// The files were written by an active site. If this node is none, it marks its writes, so that it
// does not take them for those of the site when it is one again.
void AofLoader::on_past_as_site() {
  if (node_.log_history().observer() == nullptr)
    node_.log().stamp_with(active::note_text(active::Note::stamp, "0:"));
}

// The snapshot becomes the node's data, on which the following commands run.
void AofLoader::adopt_snapshot() {
  CHECK(snapshot_ != nullptr);
  const std::unique_ptr<DataLoader> loaded = std::move(snapshot_);
  keys_seen_ += loaded->keys_seen();
  node_.main_worker().alone([&] {
    (void)node_.keyspace().exchange(loaded->take());
    loaded->adopt_rest(node_);
  });
  if (loaded->origin().has_site_state) on_past_as_site();
  author_ =
      loaded->origin().is_of_valkey ? json_commands::Author::valkey : json_commands::Author::redis;
  restored_ = restored_by(*loaded);
  loaded_to_ = restored_.position;
  loaded->report(node_.logger());
  session_.database = static_cast<unsigned>(restored_.stream_db);
  tail_database_ = static_cast<std::uint16_t>(session_.database);
  node_.logger().notice("Read {} from the snapshot, and found {}.",
                        counted(loaded->keys_loaded(), "key"),
                        counted(loaded->expired().size(), "expired key"));
}

// The end of the last file with content may be missing: no client was told that those writes are
// safe. This does not hold for a base, which was synced before its increments began.
Result<> AofLoader::cut(const persist::AofVerdict& verdict) {
  const std::string where =
      fmt::format("{} (at byte {}: {})", name(), verdict.bad_at, verdict.reason);
  if (verdict.end == persist::AofVerdict::End::damaged)
    return fail(Errc::corrupt, fmt::format("The append-only file {} is corrupt. Restore a backup, "
                                           "or repair the file with banyan-check.",
                                           where));
  const bool is_base = manifest_.base && next_ == 1;
  if ((is_base && files_.size() > 1) ||
      std::any_of(sizes_.begin() + static_cast<std::ptrdiff_t>(next_), sizes_.end(),
                  [](std::uint64_t size) { return size > 0; }))
    return fail(Errc::corrupt,
                fmt::format("The append-only file {} is truncated, but later files depend on it. "
                            "Restore a backup, or repair the file with banyan-check.",
                            where));
  if (!node_.settings().persistence.aof_load_truncated)
    return fail(
        Errc::corrupt,
        fmt::format(
            "The append-only file {} ends with an incomplete write. Repair it with banyan-check, "
            "or set 'aof-load-truncated yes' so that the server removes that write.",
            where));
  node_.logger().warning(
      "The append-only file {} ends with an incomplete write, probably after a crash or a power "
      "failure.",
      where);
  node_.logger().warning("Truncating {} to {} bytes to remove the incomplete write.", name(),
                         verdict.whole_bytes);
  TRY(const std::unique_ptr<File> file,
      node_.env().files().open_append(folder_.path_of(files_[next_ - 1])));
  TRY_DO(file->truncate(verdict.whole_bytes));
  TRY_DO(file->sync());
  node_.logger().warning("Loaded the complete writes of {}, as aof-load-truncated allows.", name());
  return {};
}

// A killed process may have left bytes only in the kernel's page cache, and after a failed sync the
// kernel regards them as written. So they are written again.
Result<> AofLoader::settle() {
  CHECK(next_ == files_.size() && reader_ == nullptr);
  const std::string path = folder_.path_of(files_.back());
  TRY(const std::unique_ptr<File> file, node_.env().files().open_update(path));
  std::string piece(kSettledPieceBytes, '\0');
  for (std::uint64_t at = unsynced_from_;;) {
    TRY_DO(file->seek(at));
    TRY(const std::size_t count, file->read(piece.data(), piece.size()));
    if (count == 0) return file->sync();
    TRY_DO(file->seek(at));
    TRY_DO(file->write_all(Bytes(piece).substr(0, count)));
    at += count;
  }
}

Result<> AofLoader::on_command(std::span<const Bytes> words) {
  if (snapshot_) adopt_snapshot();
  has_commands_ = true;
  const bool is_index_note = resp::is_index_note(words);
  if (is_for_replicas(words[0]) && !is_index_note && !resp::ReceiptNote::parse(words)) {
    if (const auto ancestor = log::Ancestry::parse_note(words.back()))
      restored_.ancestry.add(*ancestor);
    if (const auto note = active::read_note(words); note && note->kind == active::Note::slots)
      on_past_as_site();
    return {};
  }
  if (is_cluster_note(words)) return {};
  if (is_message(words[0])) {
    if (words.size() == 3 && words[1] == "__sentinel__:hello") restored_.was_watched = true;
    return {};
  }
  if (is_index_note || resp::is_client_write(words[0])) has_unplaced_write_ = true;
  if (Result<> fits = check_databases(words, node_.keyspace().database_count()); !fits)
    return std::unexpected(
        std::move(fits).error().in("Cannot load the append-only file " + name()));
  ++keys_seen_;
  if (!reader_->is_in_record() && json_commands::is_json_command(words[0]))
    return run_foreign_write(words);
  commands_[waiting_++].assign(words.begin(), words.end());
  const bool is_select = equals_ignoring_case(words[0], "SELECT");  // on_record() asks for it
  return waiting_ == kTogether || is_select ? run_commands() : Result<>();
}

Result<> AofLoader::run_commands() {
  std::array<std::span<const Bytes>, kTogether> commands;
  std::copy_n(commands_.begin(), waiting_, commands.begin());
  resp::Output scratch;
  Result<> result;
  node_.main_worker().dispatcher().apply_all(
      session_, std::span(commands).first(std::exchange(waiting_, 0)), scratch,
      [&](std::span<const Bytes> words, const Result<>& applied) {
        if (!applied && result) result = judge(words, applied);
        return true;
      });
  return result;
}

Result<> AofLoader::run_foreign_write(std::span<const Bytes> words) {
  TRY_DO(run_commands());
  const auto persisted = json_commands::check_foreign_write(
      node_.main_worker().dispatcher().context(), session_.database, author_, words);
  if (!persisted) return judge(words, std::unexpected(persisted.error()));
  for (const Bytes key : *persisted) {
    commands_[waiting_++] = {"PERSIST", key};
    TRY_DO(run_commands());
  }
  commands_[waiting_++].assign(words.begin(), words.end());
  return run_commands();
}

Result<> AofLoader::judge(std::span<const Bytes> words, const Result<>& applied) {
  const commands::CommandSpec* const spec = node_.registry().resolve_in_stream(words).spec;
  const config::Replication& settings = node_.settings().replication;
  if (changes_no_data(spec, words)) return {};
  if (spec == nullptr && !may_leave_out(settings, spec, applied.error()))
    return fail(Errc::corrupt,
                fmt::format("Cannot replay the unknown command '{}' from the append-only file {}",
                            words[0].substr(0, 64), name()));
  node_.logger().warning(
      "== CRITICAL == This server got the error '{}' when it replayed the command '{}' from the "
      "append-only file.",
      applied.error().reply_line(), words[0].substr(0, 64));
  if (settings.propagation_errors == config::PropagationErrors::panic)
    return fail("This server exits after the failed write, as propagation-error-behavior requires");
  if (may_leave_out(settings, spec, applied.error())) return {};
  return fail(Errc::corrupt,
              fmt::format("The append-only file {} has a write that this server cannot apply, {}. "
                          "To start without such writes, set 'propagation-error-behavior skip'",
                          name(), describe_failed_write(words, spec, applied.error())));
}

void AofLoader::on_record(Bytes commands, const persist::AofPosition& end) {
  has_commands_ = true;
  if (snapshot_) adopt_snapshot();
  // After a repaired base, the notes would make an active site claim writes whose keys are missing.
  if (HistoryObserver* const observer = node_.log_history().observer();
      observer != nullptr && restored_.origin != Restored::Origin::salvage)
    observer->on_record(commands);
  if (loaded_to_ && loaded_to_->history != end.history)
    restored_.ancestry.add({loaded_to_->history, loaded_to_->offset});
  loaded_to_ = end;
  if (std::exchange(has_unplaced_write_, false)) restored_.last_write = {end.history, end.offset};
  std::deque<Restored::Piece>& tail = restored_.tail;
  const auto wanted = static_cast<std::size_t>(node_.settings().replication.backlog_bytes);
  const bool is_kept = commands.size() <= std::max(wanted, kTailRecordBytesMax);
  if (!is_kept || end.offset - static_cast<std::int64_t>(commands.size()) != tail_end_) {
    tail.clear();
    tail_bytes_ = 0;
  }
  tail_end_ = end.offset;
  const std::uint16_t database =
      std::exchange(tail_database_, static_cast<std::uint16_t>(session_.database));
  if (!is_kept || commands.empty()) return;
  if (tail.empty() || tail.back().bytes.size() >= kTailPieceBytes) tail.emplace_back("", database);
  tail.back().bytes += commands;
  tail_bytes_ += commands.size();
  while (tail_bytes_ - tail.front().bytes.size() >= wanted && tail.size() > 1) {
    tail_bytes_ -= tail.front().bytes.size();
    tail.pop_front();
  }
}

Restored AofLoader::take_restored() {
  CHECK(next_ == files_.size() && reader_ == nullptr);
  restored_.stream_db = session_.database;
  restored_.is_from_aof = true;
  // The positions in the records hold only on the base that they were written for.
  const bool has_its_base = restored_.origin == Restored::Origin::saved;
  if (has_unplaced_write_ || !has_its_base) restored_.last_write.emplace();
  if (!has_its_base) restored_.position.reset();
  if (!restored_.position || restored_.position->offset != tail_end_) restored_.tail.clear();
  return std::move(restored_);
}

}  // namespace banyan::node

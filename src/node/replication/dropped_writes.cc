#include "node/replication/dropped_writes.h"

#include <algorithm>
#include <array>
#include <memory>

#include "base/text_file.h"
#include "data/log/reader.h"
#include "node/clients/worker.h"
#include "node/log/log_history.h"
#include "node/node.h"
#include "node/storage/snapshots.h"
#include "protocols/quorum/lineage.h"
#include "protocols/replication/dropped.h"

namespace banyan::node {

namespace {

constexpr const char* kCannotSave =
    "this replica has writes that its primary lacks, and cannot save them: ";

struct LogTail {
  log::Offset start;
  int database = 0;  // the database that is selected at `start`
  std::string bytes;
};

// Returns the tail of the log from a marked entry at or before `common`, where the database is
// known. The tail is empty if the log no longer holds such an entry.
LogTail tail_from(log::Log& log, log::Offset common) {
  std::optional<log::Entry> entry = log.mark_at_or_before(common);
  if (!entry) return {log.next(), 0, ""};
  LogTail tail{entry->start, 0, ""};
  while (entry && entry->info.database == log::kNoDatabase)
    entry = log.mark_at_or_after(entry->start + 1);
  if (entry) tail.database = entry->info.database;
  const auto reader = log::Reader::open(log, tail.start);
  CHECK(reader != nullptr);
  std::array<Bytes, 64> pieces;
  while (const std::size_t count = reader->read(pieces, SIZE_MAX)) {
    const std::size_t before = tail.bytes.size();
    for (const Bytes piece : std::span(pieces).first(count)) tail.bytes += piece;
    reader->advance(tail.bytes.size() - before);
  }
  return tail;
}

std::uint64_t count_keys(store::Keyspace& keyspace) {
  std::uint64_t keys = 0;
  for (unsigned i = 0; i < keyspace.database_count(); ++i) keys += keyspace.database(i).size();
  return keys;
}

}  // namespace

bool is_persistent(const Node& node) {
  const config::Persistence& settings = node.settings().persistence;
  return settings.append_only || !settings.save_points.empty();
}

DroppedFiles DroppedWrites::folder() const {
  return {node_.env().files(), node_.settings().persistence.directory};
}

void DroppedWrites::start() { files_ = folder().list(); }

void DroppedWrites::tick() {
  if (awaits_turn_) save_snapshot();
  const Instant now = node_.main_worker().loop().now();
  // A cluster node also writes such files for the keys of slots that it has lost.
  if ((files_.empty() && !node_.settings().cluster.enabled) || now - looked_at_ < 1s) return;
  looked_at_ = now;
  look_at_files("");
}

void DroppedWrites::on_file(const std::string& name, std::uint64_t count) {
  count_ += count;
  std::erase(files_, name);
  files_.push_back(name);
  look_at_files(name);
}

// Lists the files again, because an administrator may have removed some. `newest` is the name of a
// file that has just been written, or empty.
void DroppedWrites::look_at_files(const std::string& newest) {
  struct Names {
    std::vector<std::string> removed, left;
  };
  const auto names = std::make_shared<Names>();
  const auto bytes_max =
      static_cast<std::uint64_t>(node_.settings().replication.dropped_writes_bytes_max);
  node_.env().main_loop().offload(
      [names, newest, bytes_max, folder = folder()] {
        if (!newest.empty()) names->removed = folder.make_room(newest, bytes_max);
        names->left = folder.list();
      },
      [this, names] {
        const Worker::Inside inside(node_.main_worker());
        for (const std::string& name : names->removed)
          node_.logger().warning("Deleted {} to make room for newer dropped writes.", name);
        files_ = std::move(names->left);
      });
}

void DroppedWrites::on_copied(const log::ReplicationId& own, log::Offset end) {
  CHECK(end <= node_.log().next());
  copied_ = own == copied_of_ ? std::max(copied_, end) : end;
  copied_of_ = own;
}

void DroppedWrites::on_transfer() {
  const std::optional<replication::Position> last = node_.log_history().describe_alone().last_write;
  if (last && !is_saving_) part_ = {*last, std::nullopt};
}

bool DroppedWrites::on_moving() { return !std::exchange(is_saving_, true); }

void DroppedWrites::on_moved(bool are_safe) {
  is_saving_ = false;
  if (are_safe) on_transfer();
  const auto offer = std::exchange(later_offer_, {});
  if (!offer.empty() && node_.policy().is_replica) on_offer(offer);
}

std::optional<log::Offset> DroppedWrites::common(
    std::span<const replication::Position> theirs) const {
  const log::History& own = node_.log_history().now();
  std::optional<log::Offset> found;
  for (const replication::Position& each : theirs) {
    const auto id = log::ReplicationId::parse(each.replid);
    const auto end =
        id ? own.common_end(node_.log().next(), *id, log::Offset(each.offset)) : std::nullopt;
    if (end) found = std::max(found.value_or(*end), *end);
  }
  const bool is_redis = !quorum::Lineage::of(theirs.front().replid).is_marked;
  return !found && is_redis && own.id == copied_of_ ? copied_ : found;
}

void DroppedWrites::on_offer(std::span<const replication::Position> theirs) {
  if (is_saving_) return later_offer_.assign(theirs.begin(), theirs.end());
  error_.clear();
  const quorum::History own = node_.log_history().describe_alone();
  if (quorum::has_all_of({.line = {theirs.rbegin(), theirs.rend()}}, own)) return;
  if (node_.settings().replication.dropped_writes_bytes_max == 0)
    return node_.logger().warning(
        "Writes that the primary does not have will be lost, because dropped-writes-max-size is "
        "0.");
  Part part{*own.last_write, common(theirs)};
  // If the last write does not extend beyond the common offset, it was never logged, and only a
  // snapshot can save it.
  if (!node_.log().active() || part.common >= log::Offset(part.last_write.offset))
    part.common.reset();
  if (part_ && part_->last_write == part.last_write && part_->common <= part.common) return;
  part_ = part;
  is_saving_ = true;
  if (part.common && save_writes(*part.common)) return;
  part_->common.reset();
  save_snapshot();
}

// Returns false if the log no longer holds all of the writes.
bool DroppedWrites::save_writes(log::Offset common) {
  struct Work {
    LogTail tail;
    std::uint64_t writes;
    Result<std::string> name;
  };
  if (common < node_.log().window().first) return false;
  const auto work = std::make_shared<Work>(Work{tail_from(node_.log(), common), 0, {}});
  if (work->tail.start > common) return false;
  const std::string ending =
      fmt::format("{}-{}.resp", node_.log_history().now().id.text().substr(0, 8), common.bytes());
  node_.env().main_loop().offload(
      [work, common, ending, folder = folder(), now = node_.env().unix_ms()] {
        const LogTail& tail = work->tail;
        const replication::Dropped dropped = replication::dropped_after(
            common.bytes(), tail.bytes, tail.start.bytes(), tail.database);
        work->writes = dropped.writes;
        if (dropped.writes == 0) return;
        const std::string name = folder.name_for(ending, now);
        const Result<> written = write_whole_file(folder.files, folder.path_of(name), dropped.text);
        work->name = written ? Result<std::string>(name) : std::unexpected(written.error());
      },
      [this, work] {
        const Worker::Inside inside(node_.main_worker());
        finish(work->name, work->writes,
               "writes that the primary does not have are kept in {}. Review them, and replay them "
               "with redis-cli --pipe if needed.");
      });
  return true;
}

void DroppedWrites::save_snapshot() {
  Snapshots& snapshots = node_.snapshots();
  awaits_turn_ = snapshots.is_running();
  if (awaits_turn_) return;
  std::uint64_t count = 0;
  node_.main_worker().alone(
      [&] { count = count_keys(node_.keyspace()) + node_.shared().functions.all().size(); });
  if (count == 0) return finish("", 0, "");
  const replication::Position& last = part_->last_write;
  const std::string name = folder().name_for(
      fmt::format("{}-{}.rdb", last.replid.substr(0, 8), last.offset), node_.env().unix_ms());
  // The callback also reports a snapshot that cannot start, but not the reason.
  const Result<> started =
      snapshots.start_copy(folder().path_of(name), [this, name, count](bool ok, std::int64_t) {
        finish(ok ? Result<std::string>(name) : fail("the snapshot failed; see the log"), count,
               "keys are kept in the snapshot {}, because the primary lacks writes to them.");
      });
  if (!started && !error_.empty()) error_ = kCannotSave + started.error().describe();
}

// `what` is the log message that follows the count, with a placeholder for the file name.
void DroppedWrites::finish(const Result<std::string>& name, std::uint64_t count, Bytes what) {
  is_saving_ = false;
  if (!name && !is_persistent(node_)) {
    count_ += count;
    node_.logger().warning(
        "Writes that the primary does not have are lost, because they cannot be saved: {}. This "
        "replica has no persistence, so it copies the primary anyway.",
        name.error().describe());
  } else if (!name) {
    part_.reset();
    error_ = kCannotSave + name.error().describe();
  } else if (count > 0) {
    node_.logger().warning("{} {}", count, fmt::format(fmt::runtime(what), *name));
    on_file(*name, count);
  }
  if (const auto offer = std::exchange(later_offer_, {}); !offer.empty()) on_offer(offer);
}

}  // namespace banyan::node

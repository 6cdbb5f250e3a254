#include "node/cluster/slot_rescue.h"

#include "base/amounts.h"
#include "data/persist/rdb_file.h"
#include "node/replication/replication.h"

namespace banyan::node {

void SlotRescue::remove(const cluster::SlotSet& slots) {
  slots_ = slots_.without(slots);
  writing_ = writing_.without(slots);
}

void SlotRescue::tick() {
  if (slots_.empty() || walk_ != nullptr || member_.now().instant < rests_until_) return;
  if (node_.settings().replication.dropped_writes_bytes_max > 0) return begin();
  node_.logger().warning(
      "The keys of {} that this node no longer owns are deleted without a copy, because "
      "dropped-writes-max-size is 0.",
      counted(std::exchange(slots_, {}).count(), "slot"));
}

void SlotRescue::begin() {
  Env& env = node_.env();
  const DroppedFiles folder{env.files(), node_.settings().persistence.directory};
  name_ = DroppedFiles::new_name("slots-" + random_hex(env, 8) + ".rdb", env.unix_ms());
  writing_ = slots_;
  RdbWalk::Options options = walk_options(writing_);
  options.encoding = {};
  options.encoding.format = node_.settings().persistence.rdb_format;
  node_.main_worker().alone(
      [&] { walk_ = std::make_unique<RdbWalk>(node_, options, env.unix_ms()); });
  constexpr std::uint64_t kSerial = 0;  // of the temporary file; those of snapshots begin with 1
  writer_ = std::make_unique<ChunkWorker>(
      node_,
      [&env, path = folder.path_of(name_), file = std::unique_ptr<persist::RdbFileWriter>()](
          Bytes chunk, bool is_last, std::string&) mutable -> Result<> {
        // After an error, `open` removes the temporary file.
        std::unique_ptr<persist::RdbFileWriter> open = std::move(file);
        if (open == nullptr) {
          TRY(open,
              persist::RdbFileWriter::create(env.files(), path, env.process_id(), kSerial, {}));
        }
        if (is_last) return open->commit();
        TRY_DO(open->append(chunk));
        file = std::move(open);
        return {};
      },
      [this](const Result<std::string>& out, bool is_last) {
        if (walk_ != nullptr && (is_last || !out))
          finish(out ? Result<>() : Result<>(std::unexpected(out.error())));
      });
  walk_->add_target(*writer_);
  node_.wake_main();
}

bool SlotRescue::step() {
  const bool more = abandoned_.step();
  return (walk_ != nullptr && walk_->step(node_.main_worker(), kWalkSlice)) || more;
}

// Slots that are lost during the pause share the next file, since only a few files are kept.
void SlotRescue::finish(const Result<>& written) {
  constexpr Duration kPause = 5s;
  const Worker::Inside inside(node_.main_worker());
  const std::string keys = counted(walk_->keys_total(), "key");
  abandoned_.take(std::move(walk_));
  rests_until_ = member_.now().instant + kPause;
  if (written) {
    node_.logger().warning(
        "Saved {} of slots that this node does not own in the snapshot {}, because their owner may "
        "lack them.",
        keys, name_);
    node_.replication().dropped_writes().on_file(name_, 0);
  } else {
    node_.logger().warning(
        "Cannot save {} of slots that this node does not own: {}. {}", keys,
        written.error().describe(),
        is_persistent(node_)
            ? "They stay in memory until that succeeds, or until CLUSTER FLUSHSLOT "
              "deletes them."
            : "This node has no persistence, so it deletes them anyway.");
  }
  if (written || !is_persistent(node_)) slots_ = slots_.without(writing_);
}

}  // namespace banyan::node

#include "node/replication/lagging_replicas.h"

#include <algorithm>

#include "base/amounts.h"
#include "node/storage/transit.h"

namespace banyan::node {

LaggingReplicas::LaggingReplicas(Node& node, const Feeds& feeds)
    : node_(node), feeds_(feeds), spool_(node.transit().spool()), disk_(node.log(), spool_) {}

// While the disk fails, the backlog gives up its part of it.
std::int64_t LaggingReplicas::backlog_on_disk() const {
  const std::int64_t wanted =
      std::min(node_.settings().replication.backlog_disk_bytes, backlog_room_);
  return wanted > 0 && node_.log().active() && spool_.trouble().empty() ? wanted : 0;
}

// The lag above which the log of a replica that has not caught up goes to disk.
std::int64_t LaggingReplicas::limit_in_memory() const {
  const config::OutputLimit& limit = node_.settings().limits.replica_output;
  const std::int64_t lower = limit.soft_bytes > 0 ? limit.soft_bytes : limit.hard_bytes;
  return lower > 0 ? std::max(lower, node_.settings().replication.backlog_bytes) : INT64_MAX / 2;
}

bool LaggingReplicas::is_idle() const {
  return !has_lag_ && disk_.is_empty() && backlog_on_disk() == 0;
}

void LaggingReplicas::on_turn() {
  const log::Offset next = node_.log().next();
  const std::int64_t backlog = std::min(node_.settings().replication.backlog_bytes, next.bytes());
  const std::int64_t on_disk = backlog_on_disk();
  log::Offset needed(next.bytes() - backlog - on_disk);  // may be before the beginning
  const Feed* over_limit = nullptr;
  for (const auto& [id, feed] : feeds_) {
    const LogCursor* const cursor = feed->cursor();
    if (cursor == nullptr || cursor->is_cut_off()) continue;
    needed = std::min(needed, cursor->position());
    if (!feed->has_caught_up() && cursor->lag_bytes() > limit_in_memory()) over_limit = feed.get();
  }
  if (over_limit != nullptr && !has_told_)
    node_.logger().notice(
        "Replica {} lags during its synchronisation, so the writes that it still needs are "
        "buffered on disk.",
        over_limit->core().name());
  has_told_ = over_limit != nullptr || (has_told_ && !disk_.is_empty());
  if (on_disk > 0 || over_limit != nullptr || (has_lag_ && spool_.is_short()))
    disk_.take_until(log::Offset(next.bytes() - backlog));
  disk_.drop_before(needed);
  std::int64_t in_memory = disk_.lag_bytes();
  for (const auto& [id, feed] : feeds_)
    if (LogCursor* const cursor = feed->cursor()) {
      cursor->leave_memory();
      in_memory = std::max(in_memory, cursor->lag_in_memory());
    }
  has_lag_ = in_memory > backlog;
  node_.transit().set_log_bytes(has_lag_ ? in_memory - backlog : 0);
  if (std::exchange(losses_seen_, spool_.losses()) == spool_.losses()) return;
  const std::int64_t harmless = backlog + 4 * static_cast<std::int64_t>(Spool::kParcelBytes);
  for_each_feed(feeds_, [&](Feed& feed) {
    if (feed.cursor() != nullptr && feed.cursor()->lag_in_memory() > harmless)
      feed.give_up(spool_.loss());
  });
  if (disk_.lag_bytes() > harmless) disk_.drop_before(next);
}

// The oldest segment stays on the disk until the backlog has left all of it.
void LaggingReplicas::fit_backlog() {
  const std::int64_t wanted = node_.settings().replication.backlog_disk_bytes;
  const DiskAccount& account = node_.transit().disk();
  backlog_room_ = INT64_MAX;
  if (wanted == 0 || account.size() == 0) return;
  const std::int64_t others =
      std::max(static_cast<std::int64_t>(spool_.disk_bytes()) - disk_.bytes(),
               static_cast<std::int64_t>(spool_.segment_bytes()));
  backlog_room_ = std::max<std::int64_t>(account.room_for_spool() - others, 0);
  const auto longest = disk_.bytes() + static_cast<std::int64_t>(Spool::kParcelBytes);
  const Instant now = node_.main_worker().loop().now();
  if (backlog_room_ >= std::min(wanted, longest) || now < next_notice_) return;
  next_notice_ = now + 1h;
  node_.logger().warning(
      "The backlog on disk is cut to {} instead of the {} of repl-backlog-disk-size, to leave room "
      "for the next snapshot. Give 'dir' more room, or lower that setting.",
      memory_text(backlog_room_), memory_text(wanted));
}

// Ends the replicas that keep the oldest part of the log on disk, if that lets a snapshot fit.
void LaggingReplicas::give_way() {
  if (disk_.is_empty()) return;
  const std::int64_t shortfall = node_.transit().disk().shortfall();
  if (shortfall == 0 || shortfall > disk_.bytes()) return;
  const log::Offset kept = disk_.first() + shortfall;
  for_each_feed(feeds_, [&](Feed& feed) {
    if (feed.cursor() != nullptr && feed.cursor()->position() < kept)
      feed.give_up("the writes that it still needs take the room on disk that a snapshot lacks");
  });
}

void LaggingReplicas::tick() {
  fit_backlog();
  give_way();
  on_turn();
  std::map<std::uint64_t, Instant> over_soft_limit;
  for_each_feed(feeds_, [&](Feed& feed) { judge(feed, over_soft_limit); });
  over_soft_limit_ = std::move(over_soft_limit);
}

void LaggingReplicas::judge(Feed& feed, std::map<std::uint64_t, Instant>& over_soft_limit) {
  // A replica may exceed its limit by this much while its part of the log is being moved to disk.
  constexpr std::int64_t kDiskLagBytesMax = 256L * 1024 * 1024;
  const config::OutputLimit& limit = node_.settings().limits.replica_output;
  const Instant now = node_.main_worker().loop().now();
  if (!feed.has_caught_up()) {
    const auto in_memory = static_cast<std::int64_t>(feed.lag_in_memory());
    if (in_memory > limit_in_memory() && !spool_.trouble().empty())
      return feed.give_up("the writes that it still needs cannot be buffered on disk: " +
                          spool_.trouble());
    if (in_memory - kDiskLagBytesMax <= std::max(limit.hard_bytes, limit_in_memory())) return;
  } else {
    // What the backlog on disk would keep anyway costs nothing.
    const std::int64_t lag = static_cast<std::int64_t>(feed.lag_bytes()) - backlog_on_disk();
    const bool soft = limit.soft_bytes > 0 && lag > limit.soft_bytes;
    const bool hard = limit.hard_bytes > 0 &&
                      lag > std::max(limit.hard_bytes, node_.settings().replication.backlog_bytes);
    const auto known = over_soft_limit_.find(feed.id());
    const Instant since = known == over_soft_limit_.end() ? now : known->second;
    if (soft) over_soft_limit.emplace(feed.id(), since);
    if (!hard && (!soft || now - since < limit.soft_duration)) return;
  }
  node_.logger().warning(
      "Disconnecting a replica whose unsent data exceed client-output-buffer-limit: {}",
      feed.describe(now));
  feed.close("its unsent data exceed client-output-buffer-limit");
}

}  // namespace banyan::node

#include "node/replication/custodian.h"

#include <fmt/core.h>

#include "node/clients/durability.h"
#include "node/log/acknowledgements.h"
#include "node/replication/dropped_writes.h"
#include "node/storage/snapshots.h"

namespace banyan::node {

namespace {
constexpr Duration kAbsenceMax = 10min;
}  // namespace

replication::Custody::View Custodian::view() const {
  replication::Custody::View view{.log_end = node_.log().next().bytes(),
                                  .members = members_,
                                  .bound = bounded_lag_.core().bound()};
  if (const auto floor = bounded_lag_.floor()) view.floor = floor->offset;
  for (const auto& [id, feed] : replicas_.all()) {
    const replication::ReplicaFeed& replica = feed->core();
    if (!replica.is_server()) continue;
    view.replicas.push_back(
        {.id = id,
         .may_lead = !replica.never_leads(),
         .confirmed = replica.has_copy() ? std::optional(replica.acked()) : std::nullopt,
         .lag = std::chrono::milliseconds(replicas_.lag_ms(replica))});
  }
  // Sentinels would promote a replica that has just lost its link. Nothing tells a primary that one
  // has been removed for good, so it is waited for only as long as a repair usually takes.
  if (!members_ && membership_.has_group()) {
    const std::size_t seen =
        membership_.count_seen_since(node_.main_worker().loop().now() - kAbsenceMax);
    view.members = {.all = seen, .successors = seen - std::min(seen, view.replicas.size())};
  }
  return view;
}

void Custodian::add(Wait wait) {
  const Level level = wait.level;
  const std::size_t others = waits_.size();
  waits_.push_back({std::move(wait), begun_ + 1});
  if (level == Level::saved) node_.durability().on_wait();
  tick();
  if (level != Level::saved && (others > 0 || !waits_.empty())) node_.acknowledgements().request();
}

void Custodian::tick() {
  const Instant now = node_.main_worker().loop().now();
  node_.policy().is_replica ? core_.reset() : core_.look(view(), now);
  for (auto wait = waits_.begin(); wait != waits_.end();) {
    const std::optional<std::string> reply = judge(*wait, now);
    if (reply) wait->done(*reply);
    wait = reply ? waits_.erase(wait) : std::next(wait);
  }
}

std::optional<std::string> Custodian::judge(const Waiting& wait, Instant now) {
  if (node_.policy().is_replica) return "READONLY The target is a replica.";
  if (wait.level == Level::saved && wait.snapshot > saved_ && wait.snapshot <= failed_)
    return "MISCONF The target cannot save a snapshot. Its log has the reason.";
  const Bytes why = wait.level == Level::saved ? why_not_saved(wait)
                    : wait.level == Level::secured
                        ? core_.why_not_secured(wait.offset, now - wait.since)
                        : core_.why_not_copied(wait.offset);
  if (why.empty()) return "";
  if (now < wait.deadline) return std::nullopt;
  if (why != replication::Custody::kNoReplica)
    return fmt::format("TRYAGAIN In the target's shard, {}.", why);
  return fmt::format(
      "TRYAGAIN In the target's shard, {}. Start one. {}", why,
      members_ ? "A replica that is lost counts until CLUSTER FORGET removes it."
               : fmt::format("A replica that is lost counts for {} minutes.", kAbsenceMax / 1min));
}

Bytes Custodian::why_not_saved(const Waiting& wait) {
  const config::Persistence& settings = node_.settings().persistence;
  if (!is_persistent(node_)) return {};
  if (settings.append_only) {
    node_.durability().report();
    const log::Need need{.offset = log::Offset(wait.offset), .local_disk = true};
    const bool is_saved = settings.fsync == config::FsyncPolicy::never ||
                          node_.acknowledgements().reached(need).on_local_disk;
    return is_saved ? "" : "the append-only file does not have the data yet";
  }
  if (wait.snapshot <= saved_) return {};
  if (wait.snapshot > begun_) save_snapshot();
  return "no snapshot has the data yet";
}

void Custodian::save_snapshot() {
  Snapshots& snapshots = node_.snapshots();
  if (snapshots.is_running() || snapshots.is_torn()) return;
  node_.logger().notice("Saving a snapshot, because this server has received the keys of a move.");
  (void)snapshots.start_file([this, number = ++begun_](bool ok, std::int64_t) {
    (ok ? saved_ : failed_) = number;
    node_.wake_main();
  });
}

}  // namespace banyan::node

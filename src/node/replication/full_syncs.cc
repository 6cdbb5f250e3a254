#include "node/replication/full_syncs.h"

#include "base/overloaded.h"
#include "node/clients/worker.h"

namespace banyan::node {

namespace feed = replication::feed;
namespace plan = replication::plan;
using config::RdbFormat;

namespace {

replication::SnapshotPlan::Settings plan_settings(const config::Settings& s) {
  return {.diskless = s.replication.diskless_sync,
          .diskless_delay = s.replication.diskless_sync_delay,
          .diskless_replicas_max = static_cast<int>(s.replication.diskless_sync_replicas_max),
          .wants_file = !s.persistence.save_points.empty()};
}

}  // namespace

FullSyncs::FullSyncs(Node& node, LogHistory& history, Replicas& replicas)
    : node_(node), history_(history), replicas_(replicas), plan_(plan_settings(node.settings())) {}

void FullSyncs::on_settings() { plan_.set_settings(plan_settings(node_.settings())); }

void FullSyncs::request(Feed& feed) {
  history_.activate();
  const replication::ReplicaProfile& profile = feed.core().profile();
  replication::SnapshotFilter filter = profile.filter;
  const bool saves_for_valkey = node_.settings().persistence.rdb_format == RdbFormat::valkey;
  filter.is_for_other_family = profile.capa_eof && !profile.reads_all_formats() &&
                               !profile.rdb_only && profile.is_valkey_9() != saves_for_valkey;
  tell(plan::ReplicaWaiting{feed.id(), profile.capa_eof, profile.rdb_only, filter});
}

void FullSyncs::forget(const Feed& feed) { tell(plan::ReplicaGone{feed.id()}); }

void FullSyncs::tick() { tell(plan::OtherWalk{node_.snapshots().is_running()}); }

// Any event may make the plan start a snapshot, and only one can run at a time, so the plan first
// learns whether one is running.
void FullSyncs::tell(const plan::Event& event) {
  const Instant now = node_.main_worker().loop().now();
  plan_.on(plan::OtherWalk{node_.snapshots().is_running()}, now, actions_);
  plan_.on(event, now, actions_);
  carry_out();
}

void FullSyncs::carry_out() {
  if (carrying_out_) return;
  carrying_out_ = true;
  for (std::size_t i = 0; i < actions_.size(); ++i) {
    const plan::Action action = actions_[i];
    std::visit(overloaded{
                   [&](const LogLine& a) { node_.logger().write(a); },
                   [&](const plan::StartSnapshot& a) { start(a); },
                   [&](const plan::JoinSnapshot& a) { join(a.id); },
                   // A snapshot into sockets is not cancelled. It runs to its end without output,
                   // since no replica reads it.
                   [&](const plan::CancelSnapshot&) { node_.snapshots().cancel_file(); },
               },
               action);
  }
  actions_.clear();
  carrying_out_ = false;
}

void FullSyncs::join(std::uint64_t id) {
  Feed* const feed = replicas_.find(id);
  if (feed == nullptr) return;
  replicas_.check_extensions(*feed, extensions_);
  if (feed->is_over()) return;
  sharing_.push_back(id);
  feed->on(feed::SnapshotStarted{cut_, target_, ""});
}

void FullSyncs::start(const plan::StartSnapshot& action) {
  CHECK(sharing_.empty());
  target_ = action.target;
  sharing_ = action.replicas;
  if (target_ == replication::SnapshotTarget::file) {
    (void)node_.snapshots().start_file(
        [this](bool ok, std::int64_t bytes) { on_file_over(ok, bytes); },
        [this] { report_start(); });
    return;
  }
  std::vector<RdbTarget*> targets;
  RdbFormat format = node_.settings().persistence.rdb_format;
  if (action.filter.is_for_other_family)
    format = format == RdbFormat::valkey ? RdbFormat::redis_7 : RdbFormat::valkey;
  const bool is_compressed_later = std::ranges::all_of(sharing_, [this](std::uint64_t id) {
    return replicas_.find(id) == nullptr || replicas_.find(id)->core().profile().capa_zstd;
  });
  node_.snapshots().start_sockets(targets, *this, [&] { targets = report_start(); },
                                  {!action.filter.exclude_data, format, is_compressed_later});
}

// Called at the moment that the snapshot captures. Returns the replicas that get the snapshot
// through their sockets.
std::vector<RdbTarget*> FullSyncs::report_start() {
  std::vector<RdbTarget*> targets;
  cut_ = history_.position();
  extensions_ = replicas_.extensions();
  for (const std::uint64_t id : sharing_) {
    Feed* const feed = replicas_.find(id);
    if (feed == nullptr) continue;
    replicas_.check_extensions(*feed, extensions_);
    if (feed->is_over()) continue;
    std::string mark;
    if (target_ == replication::SnapshotTarget::socket)
      mark = random_hex(node_.env(), replication::kReplidSize);
    feed->set_mark(mark);
    feed->on(feed::SnapshotStarted{cut_, target_, mark, sharing_.size() > 1});
    if (replicas_.find(id) != nullptr) targets.push_back(feed);  // the event may have ended it
  }
  return targets;
}

void FullSyncs::on_socket_snapshot_over() {
  std::erase_if(sharing_, [&](std::uint64_t id) { return replicas_.find(id) == nullptr; });
  if (!sharing_.empty())
    node_.logger().notice(
        "The snapshot for the full synchronisation is complete. {} of its replicas are still "
        "connected.",
        sharing_.size());
  sharing_.clear();
  tell(plan::SnapshotFinished{.ok = true});
}

void FullSyncs::on_file_over(bool ok, std::int64_t bytes) {
  for (const std::uint64_t id : std::exchange(sharing_, {})) {
    Feed* const feed = replicas_.find(id);
    if (feed == nullptr) continue;
    if (ok) {
      feed->on(feed::SnapshotFileReady{bytes});
    } else {
      feed->on(feed::SnapshotFailed{});
    }
  }
  // All replicas that need the file have opened it, so it may be deleted.
  const config::Persistence& files = node_.settings().persistence;
  if (ok && files.rdb_delete_sync_files && files.save_points.empty() && !files.append_only)
    (void)node_.env().files().remove(node_.snapshots().saved_path());
  tell(plan::SnapshotFinished{ok});
}

void FullSyncs::stop_socket_snapshot(Bytes reason) {
  if (target_ != replication::SnapshotTarget::socket) return;
  for (const std::uint64_t id : std::vector(sharing_))
    if (Feed* const feed = replicas_.find(id)) feed->close(reason);
}

}  // namespace banyan::node

#include "protocols/storage/aof_plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/overloaded.h"

namespace banyan::storage {

using namespace aof;
using config::FsyncPolicy;
using State = AofPlan::State;

namespace {

constexpr Duration kSyncPeriod = 1s;
constexpr Duration kRewriteRetryPause = 1s;
// Automatic rewrites: after so many failures in a row, they start less and less often.
constexpr std::uint64_t kFailuresAtOnce = 3;
constexpr std::uint64_t kPauseDoublingsMax = 6;
// How much a replica may keep in memory while its file cannot be written; a primary refuses writes.
constexpr std::int64_t kWaitingBytesMax = 64 * 1024 * 1024;

void notice(std::string text, Actions& out) {
  out.emplace_back(LogLine{LogLevel::notice, std::move(text)});
}
void warning(std::string text, Actions& out) {
  out.emplace_back(LogLine{LogLevel::warning, std::move(text)});
}

}  // namespace

void AofPlan::on(const Event& event, const View& view, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, &event);
  std::visit(overloaded{
                 [&](const Opened& e) {
                   state_ = State::complete;
                   sealed_bytes_ = e.sealed_bytes;
                   stats_.base_bytes = e.base_bytes;
                 },
                 [&](const Enabled&) { start_anew(out); },
                 [&](const Disabled&) { disable(view, out); },
                 [&](const DataReplaced&) {
                   is_recovering_ = false;  // of these data nothing is promised yet
                   start_anew(out);
                 },
                 [&](const Promoted&) { promote(view, now, out); },
                 [&](const IncrementCreated& e) {
                   if (rewrite_ != Rewrite::creating_increment) return;
                   e.ok ? start_base(view, out) : fail_rewrite(now, out);
                 },
                 [&](const BaseWritten& e) {
                   if (rewrite_ != Rewrite::writing_base) return;
                   e.ok ? commit(e.bytes, out) : fail_rewrite(now, out);
                 },
                 [&](const Committed& e) {
                   if (rewrite_ != Rewrite::committing) return;
                   e.ok ? finish_rewrite(view, now, out) : fail_rewrite(now, out);
                 },
                 [&](const SyncEnded&) {
                   watch_disk(view, now, out);
                   judge_writes(view, out);
                 },
                 [&](const RepliesWait&) {
                   if (is_always()) out.emplace_back(Sync{.is_awaited = true});
                 },
                 [&](const DiskAwaited&) {
                   // A voter asks again as soon as a sync has ended, also if that has failed.
                   if (settings_.fsync != FsyncPolicy::never && !view.has_failed)
                     out.emplace_back(Sync{.is_awaited = true});
                 },
             },
             event);
}

void AofPlan::tick(const View& view, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, nullptr);
  watch_disk(view, now, out);
  if (state_ != State::off) {
    if (view.waiting_bytes() > 0) out.emplace_back(Write{});
    const bool is_stuck = view.has_failed && view.waiting_bytes() > kWaitingBytesMax;
    view.is_open && (view.is_lost || is_stuck) ? recover(view, now, out)
                                               : sync_if_due(view, now, out);
  }
  if (rewrite_ == Rewrite::waiting) return start_base(view, out);
  if (rewrite_ != Rewrite::none || view.is_snapshot_running || now < retry_at_) return;
  if (is_scheduled_ || is_grown(view, out)) begin_rewrite(view, now, out);
}

// --- What is promised.

AofPlan::Promise AofPlan::promise() const {
  return {.is_on = state_ == State::complete || is_recovering_,
          .syncs = is_always(),
          .is_recovering = is_recovering_,
          .safe_before = safe_before_};
}

log::Offset AofPlan::safe(const View& view) const {
  if (is_recovering_) return safe_before_;
  return is_always() ? view.synced : view.written;
}

bool AofPlan::may_reply(log::Offset end, bool is_writer, const View& view) const {
  if (!promise().is_on || (end <= safe(view) && !is_recovering_)) return true;
  return !is_writer && is_out_of_order(view);
}

bool AofPlan::is_out_of_order(const View& view) const {
  return view.has_failed || is_recovering_ || disk_.state() == DiskWatch::State::hangs;
}

// Unless `appendfsync` is `always`, no reply waits for a sync, however long that takes.
void AofPlan::watch_disk(const View& view, Instant now, Actions& out) {
  const bool is_at_work = view.is_writing || (is_always() && view.is_syncing);
  const bool is_awaited =
      state_ == State::complete && !view.has_failed && is_at_work && safe(view) < view.log_end;
  const std::int64_t progress = is_always() ? view.syncs_ended : view.written.bytes();
  const DiskWatch::State before = disk_.state();
  if (auto line = disk_.look(is_awaited ? std::optional(progress) : std::nullopt, now))
    out.emplace_back(*std::move(line));
  if (disk_.state() != before) out.emplace_back(DiskChanged{});
}

void AofPlan::judge_writes(const View& view, Actions& out) {
  out.emplace_back(TellWaiters{});
  const bool ok = !promise().is_on || (!view.has_failed && !(is_recovering_ && has_disk_failed_));
  if (ok == stats_.last_write_ok) return;
  stats_.last_write_ok = ok;
  ok ? out.emplace_back(AcceptWrites{}) : out.emplace_back(RefuseWrites{});
}

void AofPlan::sync_if_due(const View& view, Instant now, Actions& out) {
  if (is_always() && view.replies_wait) {
    out.emplace_back(Sync{.is_awaited = true});
    return;
  }
  const bool may_sync = settings_.fsync != FsyncPolicy::never &&
                        !(settings_.no_sync_on_rewrite && view.is_snapshot_running);
  if (!may_sync || now - last_sync_ < kSyncPeriod || view.synced == view.log_end) return;
  if (view.is_syncing) ++stats_.delayed_syncs;
  last_sync_ = now;
  out.emplace_back(Sync{});
}

// --- Beginning anew.

void AofPlan::disable(const View& view, Actions& out) {
  out.emplace_back(CloseFile{});
  state_ = State::off;
  is_recovering_ = is_scheduled_ = false;
  cancel_rewrite(out);
  judge_writes(view, out);
}

void AofPlan::start_anew(Actions& out) {
  out.emplace_back(CloseFile{});
  state_ = State::incomplete;
  cancel_rewrite(out);
  is_scheduled_ = true;
  retry_at_ = {};  // what failed before was only to save room
}

// The file cannot be used any more: new ones replace it.
void AofPlan::recover(const View& view, Instant now, Actions& out) {
  const bool was_complete = state_ == State::complete;
  has_disk_failed_ = true;
  if (was_complete) {
    safe_before_ = safe(view);
    is_recovering_ = true;
  }
  start_anew(out);
  if (!was_complete) retry_at_ = now + kRewriteRetryPause;
}

void AofPlan::promote(const View& view, Instant now, Actions& out) {
  if (state_ != State::incomplete || is_recovering_) return;
  if (is_always()) {
    is_recovering_ = true;
    has_disk_failed_ = false;
    safe_before_ = view.log_end;
    notice("The replies to writes wait until the append-only file has been rewritten.", out);
  }
  if (rewrite_ == Rewrite::none) request_rewrite(view, now, out);
}

// --- Rewriting.

bool AofPlan::is_grown(const View& view, Actions& out) const {
  if (state_ != State::complete || settings_.rewrite_percentage == 0) return false;
  const std::uint64_t bytes = sealed_bytes_ + view.bytes;
  const std::uint64_t base = std::max<std::uint64_t>(stats_.base_bytes, 1);
  if (bytes <= settings_.rewrite_min_bytes || bytes < base) return false;
  const std::uint64_t growth = (bytes - base) / (base / 100 + 1);
  if (growth < settings_.rewrite_percentage) return false;
  notice(fmt::format("The append-only file has grown by {}% since its last rewrite, so an "
                     "automatic rewrite starts.",
                     growth),
         out);
  return true;
}

bool AofPlan::request_rewrite(const View& view, Instant now, Actions& out) {
  retry_at_ = {};
  is_scheduled_ = true;
  if (view.is_snapshot_running) return false;
  begin_rewrite(view, now, out);
  return true;
}

void AofPlan::begin_rewrite(const View& view, Instant now, Actions& out) {
  is_scheduled_ = false;
  started_ = now;
  const bool needs_increment = state_ != State::off;
  out.emplace_back(PrepareRewrite{.with_increment = needs_increment});
  rewrite_ = Rewrite::creating_increment;
  if (!needs_increment) start_base(view, out);
}

void AofPlan::start_base(const View& view, Actions& out) {
  rewrite_ = Rewrite::waiting;
  if (view.is_snapshot_running) return;  // tick() tries again
  rewrite_ = Rewrite::writing_base;
  using Increment = StartBase::Increment;
  out.emplace_back(StartBase{state_ == State::off          ? Increment::none
                             : state_ == State::incomplete ? Increment::first
                                                           : Increment::successor});
}

void AofPlan::commit(std::uint64_t base_bytes, Actions& out) {
  rewrite_ = Rewrite::committing;
  new_base_bytes_ = base_bytes;
  out.emplace_back(Commit{.has_successor = state_ == State::complete});
}

void AofPlan::end_rewrite(bool ok, Instant now) {
  rewrite_ = Rewrite::none;
  stats_.last_rewrite_ok = ok;
  stats_.last_seconds = std::chrono::duration_cast<std::chrono::seconds>(now - started_).count();
}

void AofPlan::finish_rewrite(const View& view, Instant now, Actions& out) {
  end_rewrite(true, now);
  if (state_ != State::off) state_ = State::complete;
  is_recovering_ = false;
  sealed_bytes_ = new_base_bytes_;
  ++stats_.rewrites;
  stats_.failures_in_a_row = 0;
  stats_.base_bytes = sealed_bytes_ + view.bytes;
  notice("The rewrite of the append-only file is complete.", out);
  judge_writes(view, out);
}

void AofPlan::fail_rewrite(Instant now, Actions& out) {
  end_rewrite(false, now);
  has_disk_failed_ = true;
  if (state_ != State::complete) out.emplace_back(CloseFile{});
  out.emplace_back(DropRewrite{});
  warning("The rewrite of the append-only file failed.", out);
  const std::uint64_t failures = ++stats_.failures_in_a_row;
  is_scheduled_ = state_ == State::incomplete;
  retry_at_ = now + kRewriteRetryPause;
  if (failures < kFailuresAtOnce || is_recovering_) return;  // writes wait for this rewrite
  // Until this rewrite succeeds, no write is on the disk, and a voter does not count as complete.
  if (state_ == State::incomplete) {
    retry_at_ = now + std::clamp<Duration>(10 * (now - started_), 5s, 60s);
    return;
  }
  const auto pause = std::min<std::chrono::minutes>(
      1min * (1 << std::min(failures - kFailuresAtOnce, kPauseDoublingsMax)), 60min);
  retry_at_ = now + pause;
  warning(fmt::format("The rewrite of the append-only file has failed repeatedly. The next "
                      "automatic attempt is in {} minutes; check the disk that holds 'dir'.",
                      pause.count()),
          out);
}

void AofPlan::cancel_rewrite(Actions& out) {
  if (rewrite_ == Rewrite::none) return;
  rewrite_ = Rewrite::none;
  notice("Cancelling the rewrite of the append-only file.", out);
  out.emplace_back(DropRewrite{});
}

}  // namespace banyan::storage

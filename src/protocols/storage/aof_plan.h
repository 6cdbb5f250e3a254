// AofPlan: decides what happens to the append-only file: when it is rewritten, when it is synced,
// what clients are promised, and what follows when the disk fails.
//
//   off --enabled--> incomplete --first base in place--> complete --disabled--> off
//                         ^----- other data, or a failed sync -----'
//
//   A rewrite: creating_increment --> waiting --> writing_base --> committing
//
// Vocabulary   Base, increment: see data/persist/aof_manifest.h. The files are *complete* when they
//              hold all data. A *rewrite* takes a snapshot, which becomes the new base, and lets a
//              new increment begin at its cut; the *commit* puts both in place of the old files.
//              It is *waiting* while another snapshot runs.
// Invariants   Nothing is promised while the files are incomplete, with one exception: after a
//              failed sync the plan is *recovering*. What was promised before still is, and writes
//              are refused until new files are complete. With appendfsync always, the plan also
//              recovers on a node that is promoted with incomplete files, but there the replies to
//              writes only wait, unless the rewrite fails.
// Threads      None. Owned by one thread.
// Failure      None of its own. A rewrite that fails is tried again: at once where writes wait for
//              it, else after growing pauses.
//
// The driver   carries out actions in their order. It reports IncrementCreated, BaseWritten and
//              Committed for the present rewrite only, not for one that DropRewrite has ended.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "base/after_step.h"
#include "base/log_line.h"
#include "base/time.h"
#include "config/choices.h"
#include "data/log/offset.h"
#include "protocols/storage/disk_watch.h"

namespace banyan::storage {

namespace aof {
// What is known of the file whenever something happens.
struct View {
  bool is_open = false;
  bool has_failed = false;  // its last write or sync
  bool is_lost = false;     // a sync has failed: its content on the disk is unknown
  bool is_syncing = false, is_writing = false;
  log::Offset written{}, synced{}, log_end{};
  std::uint64_t bytes = 0;    // of the last increment
  bool replies_wait = false;  // for the disk
  bool is_snapshot_running = false;
  std::int64_t syncs_ended = 0;  // also those that had nothing new to sync

  std::int64_t waiting_bytes() const { return is_open ? log_end - written : 0; }
};

// ---- Events.
struct Opened {  // at the start: the files hold all data
  std::uint64_t sealed_bytes = 0;
  std::uint64_t base_bytes = 0;  // growth counts from there, or restarts would put rewrites off
};
struct Enabled {};
struct Disabled {};
struct DataReplaced {};  // by those of another history
struct Promoted {};      // the node has become a primary, so no other node has its next writes
struct IncrementCreated {
  bool ok = false;
};
struct BaseWritten {
  bool ok = false;
  std::uint64_t bytes = 0;
};
struct Committed {
  bool ok = false;
};
struct SyncEnded {};    // or another moment to look at its outcome
struct RepliesWait {};  // for what appendfsync promises
struct DiskAwaited {};  // by WAITAOF
using Event = std::variant<Opened, Enabled, Disabled, DataReplaced, Promoted, IncrementCreated,
                           BaseWritten, Committed, SyncEnded, RepliesWait, DiskAwaited>;

// ---- Actions.
struct Write {};  // what no reply has written: entries of a primary's stream, and of expired keys
struct Sync {
  bool is_awaited = false;  // SyncEnded as soon as it has ended
};
struct CloseFile {};
struct TellWaiters {};          // which bytes are on the disk; replies that may_reply() leave
struct RefuseWrites {};         // MISCONF
struct AcceptWrites {};         // again
struct DiskChanged {};          // the state of disk()
struct PrepareRewrite {         // choose names
  bool with_increment = false;  // and create it; else BaseWritten comes next
};
struct StartBase {
  // What becomes of the new increment at the cut.
  enum class Increment : std::uint8_t { none, first, successor };
  Increment increment = Increment::none;
};
struct Commit {
  bool has_successor = false;  // the old files are complete: take the new ones in their place
};
struct DropRewrite {};  // with its files, wherever it is
using Action =
    std::variant<LogLine, Write, Sync, CloseFile, TellWaiters, RefuseWrites, AcceptWrites,
                 DiskChanged, PrepareRewrite, StartBase, Commit, DropRewrite>;
using Actions = std::vector<Action>;
}  // namespace aof

class AofPlan {
 public:
  enum class State : std::uint8_t { off, incomplete, complete };
  enum class Rewrite : std::uint8_t { none, creating_increment, waiting, writing_base, committing };
  struct Settings {
    config::FsyncPolicy fsync = config::FsyncPolicy::every_second;
    bool no_sync_on_rewrite = false;
    std::uint64_t rewrite_percentage = 100;  // 0: not by itself
    std::uint64_t rewrite_min_bytes = 64 * 1024 * 1024;
  };
  // What the replies of any worker depend on.
  struct Promise {
    bool is_on = false;          // writes are in the file before their replies leave
    bool syncs = false;          // and on the disk
    bool is_recovering = false;  // writes get no reply until new files are complete
    log::Offset safe_before{};   // while it is recovering, only this is safe
  };
  struct Stats {
    bool last_rewrite_ok = true, last_write_ok = true;
    std::int64_t last_seconds = -1;  // that a rewrite took
    std::uint64_t rewrites = 0, failures_in_a_row = 0;
    std::uint64_t base_bytes = 0;  // of all files, after the last rewrite
    std::uint64_t delayed_syncs = 0;
  };

  void set_settings(const Settings& settings) { settings_ = settings; }
  void on(const aof::Event& event, const aof::View& view, Instant now, aof::Actions& out);
  void tick(const aof::View& view, Instant now, aof::Actions& out);
  // BGREWRITEAOF. Requires that no rewrite is running. False: it starts when the running snapshot
  // has ended.
  bool request_rewrite(const aof::View& view, Instant now, aof::Actions& out);

  State state() const { return state_; }
  Rewrite rewrite() const { return rewrite_; }
  bool is_scheduled() const { return is_scheduled_; }
  Instant rewrite_started() const { return started_; }
  const Stats& stats() const { return stats_; }
  std::uint64_t sealed_bytes() const { return sealed_bytes_; }  // of all files but the last

  const DiskWatch& disk() const { return disk_; }

  Promise promise() const;
  // Whether a reply may leave that was made when the log ended at `end`. While the disk fails or
  // hangs, which may last long, clients that only read still get their replies.
  bool may_reply(log::Offset end, bool is_writer, const aof::View& view) const;

 private:
  class Invariants;

  bool is_always() const { return settings_.fsync == config::FsyncPolicy::always; }
  log::Offset safe(const aof::View& view) const;
  bool is_out_of_order(const aof::View& view) const;
  void watch_disk(const aof::View& view, Instant now, aof::Actions& out);
  void judge_writes(const aof::View& view, aof::Actions& out);
  void sync_if_due(const aof::View& view, Instant now, aof::Actions& out);
  void disable(const aof::View& view, aof::Actions& out);
  void start_anew(aof::Actions& out);
  void recover(const aof::View& view, Instant now, aof::Actions& out);
  void promote(const aof::View& view, Instant now, aof::Actions& out);
  void begin_rewrite(const aof::View& view, Instant now, aof::Actions& out);
  void start_base(const aof::View& view, aof::Actions& out);
  void commit(std::uint64_t base_bytes, aof::Actions& out);
  void finish_rewrite(const aof::View& view, Instant now, aof::Actions& out);
  void fail_rewrite(Instant now, aof::Actions& out);
  void cancel_rewrite(aof::Actions& out);
  void end_rewrite(bool ok, Instant now);
  bool is_grown(const aof::View& view, aof::Actions& out) const;

  Settings settings_;
  State state_ = State::off;
  bool is_recovering_ = false;
  bool has_disk_failed_ = false;  // while it is recovering
  log::Offset safe_before_;
  Rewrite rewrite_ = Rewrite::none;
  Instant started_{};  // the rewrite
  bool is_scheduled_ = false;
  Instant retry_at_{};  // no rewrite before, unless a client asks
  Instant last_sync_{};
  std::uint64_t sealed_bytes_ = 0;
  std::uint64_t new_base_bytes_ = 0;  // while it is committed
  DiskWatch disk_;
  Stats stats_;
};

// The invariants above, as checks (invariants.cc). The event is null for a tick.
class AofPlan::Invariants {
 public:
  Invariants(const AofPlan& plan, const aof::Event* event)
      : plan_(plan), event_(event), state_(plan.state_), promise_(plan.promise()) {}
  void check() const;

 private:
  const AofPlan& plan_;
  const aof::Event* event_;
  State state_;
  Promise promise_;
};

}  // namespace banyan::storage

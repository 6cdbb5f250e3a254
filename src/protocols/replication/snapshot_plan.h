// SnapshotPlan: decides when a primary takes a snapshot, for which waiting replicas, and whether
// through a file or directly into their sockets.
//
//   idle --replicas wait, delay over--> running --finished--> idle
//   running --failed--> backing_off --pause over--> idle
//
// Vocabulary   A *group* is a set of replicas that share one snapshot; they ask for the same
//              content.
// Invariants   At most one snapshot runs. Every waiting replica is in the next group or a later
//              one. After n failures in a row the next start waits 2^(n-1) s, at most kPauseMax. So
//              a full disk or a slow network does not cause a busy loop, and replicas wait only
//              briefly once the cause is gone.
// Threads      None. Owned by one thread.
// Failure      None of its own.
//
// The driver   carries out StartSnapshot (a cut in the log, SnapshotStarted to each feed) and
//              reports SnapshotFinished exactly once for it, also after CancelSnapshot.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "base/after_step.h"
#include "base/time.h"
#include "protocols/replication/replconf.h"
#include "protocols/replication/replica_feed.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

using ReplicaId = std::uint64_t;

namespace plan {
// ---- Events.
struct ReplicaWaiting {
  ReplicaId id = 0;
  bool capa_eof = false;
  bool rdb_only = false;
  SnapshotFilter filter;
};
struct ReplicaGone {
  ReplicaId id = 0;
};
struct SnapshotFinished {
  bool ok = false;
};
// Another walk (BGSAVE, AOF rewrite) began or ended: ours must wait for it.
struct OtherWalk {
  bool is_running = false;
};
using Event = std::variant<ReplicaWaiting, ReplicaGone, SnapshotFinished, OtherWalk>;

// ---- Actions.
struct StartSnapshot {
  SnapshotTarget target = SnapshotTarget::file;
  SnapshotFilter filter;
  std::vector<ReplicaId> replicas;
};
struct JoinSnapshot {  // SnapshotStarted to this feed too, with the cut of the running snapshot
  ReplicaId id = 0;
};
struct CancelSnapshot {};  // no replica is left to take it
using Action = std::variant<LogLine, StartSnapshot, JoinSnapshot, CancelSnapshot>;
using Actions = std::vector<Action>;
}  // namespace plan

class SnapshotPlan {
 public:
  enum class State : std::uint8_t { idle, running, backing_off };
  struct Settings {
    bool diskless = true;
    Duration diskless_delay = 5s;
    int diskless_replicas_max = 0;  // start without delay when so many wait; 0: no such number
    bool wants_file = true;         // also when no replica waits for it any more
  };
  static constexpr Duration kPauseMax = 5s;

  explicit SnapshotPlan(Settings settings) : settings_(settings) {}

  void on(const plan::Event& event, Instant now, plan::Actions& out);
  void tick(Instant now, plan::Actions& out);
  void set_settings(Settings settings) { settings_ = settings; }

  State state() const { return state_; }
  std::size_t waiting() const { return waiting_.size(); }
  const std::vector<ReplicaId>& running_for() const { return members_; }

 private:
  class Invariants;

  struct Waiting {
    plan::ReplicaWaiting replica;
    Instant since;
  };

  void handle(const plan::ReplicaWaiting& event, Instant now, plan::Actions& out);
  void handle(const plan::ReplicaGone& event, Instant now, plan::Actions& out);
  void handle(const plan::SnapshotFinished& event, Instant now, plan::Actions& out);
  void handle(const plan::OtherWalk& event, Instant now, plan::Actions& out);

  bool can_join(const plan::ReplicaWaiting& replica) const;
  SnapshotTarget next_target() const;
  bool is_delayed(Instant now) const;
  void start(plan::Actions& out);

  Settings settings_;
  State state_ = State::idle;
  std::vector<Waiting> waiting_;  // in order of arrival
  std::vector<ReplicaId> members_;
  SnapshotTarget target_ = SnapshotTarget::file;
  SnapshotFilter filter_;
  bool must_keep_log_ = false;  // a member makes the log keep what follows the cut
  bool other_walk_ = false;
  int failures_ = 0;
  Instant resume_at_{};
};

// The invariants above, as checks (invariants.cc). The event is null for a tick.
class SnapshotPlan::Invariants {
 public:
  Invariants(const SnapshotPlan& core, const plan::Event* event, Instant now,
             const plan::Actions& out)
      : core_(core),
        event_(event),
        now_(now),
        actions_(out),
        state_(core.state_),
        waiting_(core.waiting_) {}
  void check() const;

 private:
  const SnapshotPlan& core_;
  const plan::Event* event_;
  Instant now_;
  NewActions<plan::Action> actions_;
  State state_;
  std::vector<Waiting> waiting_;
};

const char* to_string(SnapshotPlan::State state);

}  // namespace banyan::replication

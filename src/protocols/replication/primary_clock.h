// Time-driven duties of a primary: it sends pings in the stream, drops the backlog when no replica
// has needed it for long, and counts the replicas that are good enough.
//
// Invariants   A replica never pings its own replicas: the bytes it passes on are its primary's.
//              Nothing is added to the stream while it must not move (during a manual failover).
//              When the backlog is dropped, the replication id changes: without a backlog, writes
//              do not move the offset, so the old id would name two histories.
// Threads      None. Owned by one thread.
// Failure      None.
#pragma once

#include <cstdint>
#include <span>
#include <variant>
#include <vector>

#include "base/after_step.h"
#include "base/time.h"
#include "protocols/replication/replica_feed.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

namespace primary_clock {
// ---- Events.
struct ReplicasChanged {
  std::size_t count = 0;
};
struct RoleChanged {
  bool is_primary = true;
};
struct StreamPaused {
  bool is_paused = false;
};
struct BacklogCreated {};
using Event = std::variant<ReplicasChanged, RoleChanged, StreamPaused, BacklogCreated>;

// ---- Actions.
struct AppendPing {};
struct DropBacklog {};  // and take a new id, with no second one
using Action = std::variant<LogLine, AppendPing, DropBacklog>;
using Actions = std::vector<Action>;
}  // namespace primary_clock

class PrimaryClock {
 public:
  struct Settings {
    Duration ping_period = 10s;
    Duration backlog_ttl = 3600s;  // 0: for ever
    bool greets_replicas = false;  // with a ping at the next tick: they serve no reads before
  };
  explicit PrimaryClock(Settings settings) : settings_(settings) {}

  void on(const primary_clock::Event& event, Instant now, primary_clock::Actions& out);
  void tick(Instant now, primary_clock::Actions& out);
  void set_settings(Settings settings) { settings_ = settings; }

 private:
  class Invariants;

  Settings settings_;
  bool is_primary_ = true;
  bool is_paused_ = false;
  bool has_backlog_ = false;
  std::size_t replicas_ = 0;
  Instant alone_since_{};
  Instant last_ping_{};
};

// The invariants above, as checks (invariants.cc).
class PrimaryClock::Invariants {
 public:
  Invariants(const PrimaryClock& core, const primary_clock::Actions& out)
      : core_(core), actions_(out) {}
  void check() const;

 private:
  const PrimaryClock& core_;
  NewActions<primary_clock::Action> actions_;
};

// min-replicas-to-write and min-replicas-max-lag. Either being 0 turns the rule off.
struct GoodReplicasRule {
  int replicas_min = 0;
  Duration lag_max = 10s;
};
// Counts the replicas that are online and have acknowledged within `lag_max`.
int count_good_replicas(std::span<const ReplicaFeed* const> feeds, Instant now, Duration lag_max);
bool has_enough_good_replicas(const GoodReplicasRule& rule, int good_replicas);

}  // namespace banyan::replication

// LagBound: decides whether a primary with primary-max-lag may take writes
// (docs/internals/protocols/lag-bound.md).
//
//   off       there is no bound, or this node is a replica
//   within    a replica has confirmed all writes that are older than the tolerated lag
//   delaying  no replica has, so writers wait
//   refusing  that has lasted so long that they get an error instead
//
// Vocabulary   See protocols/quorum/lag_floor.h. Only replicas that could be promoted count here.
//              The core does not see single writes. It notes how far the log has grown since it
//              last looked, and takes those bytes to be as old as that look.
// Invariants   A replica has confirmed the floor, which never falls during one term as a primary.
//              Writes are allowed only up to a time at which everything that is older than the
//              tolerated lag has been confirmed. That holds even if the core is never called again.
// Threads      None.
// Failure      None.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "base/after_step.h"
#include "base/time.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

class LagBound {
 public:
  enum class State : std::uint8_t { off, within, delaying, refusing };
  struct View {
    std::int64_t log_end = 0;
    std::optional<std::int64_t> confirmed{};  // by the best replica; nullopt if there is none
  };

  // Begins anew, as a primary whose log has an unknown age up to `log_end`. A bound of 0 turns the
  // core off. look() must follow.
  void reset(Duration bound, std::int64_t log_end, Instant now);
  // Called at each tick and after each acknowledgement. `now` must be read before the log's end.
  void look(const View& view, Instant now, std::vector<LogLine>& out);
  // Replicas acknowledge only once a second, unless a request in the stream asks them earlier.
  bool wants_ack() const { return wants_ack_; }
  // Such a request has just been appended. It needs no acknowledgement itself.
  void on_ack_requested(std::int64_t request_bytes) { asked_end_ = seen_end_ + request_bytes; }

  State state() const { return state_; }
  Duration bound() const { return bound_; }
  Instant writes_until() const { return writes_until_; }
  // Unknown until a replica has been within the bound.
  std::optional<std::int64_t> floor() const { return floor_; }
  // How long the states `delaying` and `refusing` have lasted in all.
  Duration time_delayed() const { return time_delayed_; }
  Duration time_refused() const { return time_refused_; }

 private:
  class Invariants;

  struct Growth {
    Instant since;  // the bytes after the previous growth were appended no earlier
    std::int64_t end = 0;
  };
  void note_growth(std::int64_t log_end, Instant now);
  void allow(Instant until, std::vector<LogLine>& out);
  void hold(const View& view, Instant now, std::vector<LogLine>& out);

  Duration bound_{};
  State state_ = State::off;
  std::deque<Growth> recent_;  // younger than the tolerated lag, the oldest first
  std::int64_t due_ = 0;       // the end of everything that is older
  std::int64_t seen_end_ = 0, asked_end_ = 0;
  Instant looked_at_{}, held_since_{};
  Instant writes_until_ = Instant::max();
  std::optional<std::int64_t> floor_;
  bool wants_ack_ = false;
  Duration time_delayed_{}, time_refused_{};
};

// The invariants above, as checks (invariants.cc).
class LagBound::Invariants {
 public:
  Invariants(const LagBound& core, const View& view, Instant now)
      : core_(core), view_(view), now_(now), floor_(core.floor_) {}
  void check() const;

 private:
  const LagBound& core_;
  const View& view_;
  Instant now_;
  std::optional<std::int64_t> floor_;
};

const char* to_string(LagBound::State state);

}  // namespace banyan::replication

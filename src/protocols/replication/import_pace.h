// ImportPace: decides how many bytes a primary takes from a move before it waits for its replicas.
//
// A move sends data much faster than applications do. If it filled the link to the replicas, the
// primary's own clients would wait behind it for their confirmations, or for primary-max-lag.
//
// Vocabulary   In a *round*, the move writes one *window* of bytes, and then waits until a replica
//              has confirmed them. The *delay* is the part of that wait that exceeds the shortest
//              wait so far, which stands for the distance to the replica.
// Invariants   The window begins small, at most doubles in a round, and is halved after a delay
//              above the goal. It begins anew after a pause, because the link may have changed.
// Threads      None.
// Failure      None.
#pragma once

#include <cstdint>
#include <optional>

#include "base/time.h"

namespace banyan::replication {

class ImportPace {
 public:
  static constexpr std::int64_t kWindowMin = 4L << 10, kWindowMax = 2L << 20;
  static constexpr Duration kDelayGoalMax = 100ms, kPause = 2s;

  struct View {
    bool is_spent = false;  // the move has used its window up
    std::int64_t log_end = 0, confirmed = 0;
    Duration bound{};  // primary-max-lag
  };
  struct Step {
    bool wants_ack = false;
    std::optional<std::int64_t> window{};  // a new round begins with so many bytes
  };

  // Called at each turn of the loop.
  Step look(const View& view, Instant now);
  void reset() { *this = {}; }

 private:
  struct Wait {
    std::int64_t end = 0;
    Instant since;
  };
  Step begin_round(std::int64_t window, Instant now);

  std::int64_t window_ = 0;  // 0 before the first round
  Instant round_began_{};
  std::optional<Wait> wait_;
  Duration shortest_wait_ = Duration::max();
};

}  // namespace banyan::replication

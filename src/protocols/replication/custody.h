// Custody: decides whether a shard holds the data that another shard hands to it so safely that the
// other one may give them up (docs/decisions/0079-one-rule-for-handing-data-over.md).
//
// The keys of a move are old, but they arrive as new writes, which a failover may lose.
//
// Vocabulary   A *successor* is a replica that a failover could promote. A write is *copied* when a
//              successor has it. It is *secured* when no replica that lacks it would be promoted.
//              The *known floor* is the lag floor (protocols/quorum/lag_floor.h) that those who
//              elect the next primary have had time to learn.
// Invariants   With primary-max-lag, a secured write is below the known floor, or every replica
//              that may have reached that floor has confirmed it. Without the setting, a replica
//              does not count if it lags by more than kPatience, or has been waited for half as
//              long. A shard without replicas has nothing to wait for.
// Threads      None.
// Failure      None.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/time.h"
#include "protocols/quorum/timing.h"

namespace banyan::replication {

class Custody {
 public:
  static constexpr Duration kPatience = quorum::kAckPeriod;
  static constexpr Bytes kNoReplica = "no replica that could be promoted is in sync";

  struct Replica {  // a server that is connected to this primary
    std::uint64_t id = 0;
    bool may_lead = true;
    std::optional<std::int64_t> confirmed{};  // none until it has loaded the data
    Duration lag{};
  };
  // The replicas that this primary is known to have, whether they are connected or not.
  struct Members {
    std::size_t all = 0, working = 0, successors = 0;
  };
  struct View {
    std::int64_t log_end = 0;
    std::vector<Replica> replicas{};
    std::optional<Members> members{};  // none without automatic failovers
    Duration bound{};                  // primary-max-lag
    std::optional<std::int64_t> floor{};
  };

  // Called on a primary at each tick, and before the questions below.
  void look(View view, Instant now);
  // Called while this node is a replica.
  void reset() { *this = {}; }

  // Each returns why the log up to `offset` is not that safe yet, or an empty text.
  Bytes why_not_copied(std::int64_t offset) const;
  Bytes why_not_secured(std::int64_t offset, Duration waited) const;

 private:
  struct Floor {
    Instant since;
    std::int64_t offset = 0;
  };
  bool may_absent_replica_lead() const;

  std::optional<View> view_;
  std::deque<Floor> spreading_;  // the floors that are not known yet, the oldest first
  std::optional<std::int64_t> known_floor_;
  std::int64_t absent_end_ = 0;  // no replica that is not connected has more of the log
};

}  // namespace banyan::replication

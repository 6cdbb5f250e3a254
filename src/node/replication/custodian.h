// Custodian: the driver of Custody. It answers those who wait until this shard holds the data that
// they have sent (BANYAN.CUSTODY).
//
// Invariants   Each wait is answered exactly once. Waits for a snapshot share the next one that
//              begins.
// Threads      The main worker's, inside the gate.
// Failure      A wait ends with an error at its deadline, when its snapshot fails, or when this
//              node becomes a replica.
#pragma once

#include <list>

#include "node/replication/bounded_lag.h"
#include "protocols/replication/custody.h"
#include "protocols/replication/membership.h"

namespace banyan::node {

class Custodian {
 public:
  enum class Level : std::uint8_t { copied, secured, saved };
  struct Wait {
    Level level = Level::copied;
    std::int64_t offset = 0;
    Instant since{}, deadline{};
    std::move_only_function<void(const std::string& error)> done;
  };

  Custodian(Node& node, const Replicas& replicas, const BoundedLag& bounded_lag,
            const replication::Membership& membership)
      : node_(node), replicas_(replicas), bounded_lag_(bounded_lag), membership_(membership) {}

  void add(Wait wait);
  void set_members(replication::Custody::Members members) { members_ = members; }
  void on_turn() {
    if (!waits_.empty()) tick();
  }
  void tick();

 private:
  struct Waiting : Wait {
    std::uint64_t snapshot = 0;  // the first that begins after the wait
  };
  replication::Custody::View view() const;
  // Returns the reply if the wait is over, which is empty after a success.
  std::optional<std::string> judge(const Waiting& wait, Instant now);
  Bytes why_not_saved(const Waiting& wait);
  void save_snapshot();

  Node& node_;
  const Replicas& replicas_;
  const BoundedLag& bounded_lag_;
  const replication::Membership& membership_;
  replication::Custody core_;
  std::optional<replication::Custody::Members> members_;
  std::list<Waiting> waits_;
  std::uint64_t begun_ = 0, saved_ = 0, failed_ = 0;  // the numbers of the last such snapshots
};

}  // namespace banyan::node

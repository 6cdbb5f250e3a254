// LeaseChecker: which servers acknowledge writes in a group with leases, whatever happens to it.
//
//   - Two servers never acknowledge writes at the same time.
//   - A server does not acknowledge writes if, for longer than a lease, no majority of the
//   Sentinels
//     has reached it and been reached by it.
//   - A server does not acknowledge writes after another was promoted because it was silent, as
//     long as the Sentinels that voted for that keep away from it.
//
// Vocabulary   An *heir* got its role from the last primary, together with a lease that no Sentinel
//              has given. It is not checked: a cut at that very moment can make it one of two.
// Threads      None.
#pragma once

#include "sim/worlds/sentinel/sentinel_data.h"
#include "sim/worlds/sentinel/sentinel_host.h"

namespace banyan::sim {

class LeaseChecker {
 public:
  LeaseChecker(const Scheduler& scheduler, Wires& wires) : scheduler_(scheduler), wires_(wires) {}

  void hear(const SentinelHost& host, const sentinel::Action& action);
  // Empty: all is well.
  std::string look(const DataNode::All& data,
                   const std::vector<std::unique_ptr<SentinelHost>>& sentinels);

 private:
  struct Promotion {
    HostId host = 0;
    Instant holds_until{};
  };
  void note_ways(const DataNode::All& data,
                 const std::vector<std::unique_ptr<SentinelHost>>& sentinels);

  const Scheduler& scheduler_;
  Wires& wires_;
  std::map<HostId, Instant> orders_;  // to become a primary, after an election: how long it holds
  Promotion promotion_;
  std::map<std::pair<HostId, HostId>, Instant> open_at_;  // from, to: when the way was last open
};

}  // namespace banyan::sim

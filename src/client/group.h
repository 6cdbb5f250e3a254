// Group: a primary and its replicas, as far as a Router knows them.
//
// Vocabulary   A group is *in doubt* when its primary is unreachable or reports that it is not a
//              primary.
// Threads      None.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "client/sentinels.h"
#include "client/server.h"

namespace banyan::client {

struct Group {
  Server* primary = nullptr;  // null if it is not known yet
  std::vector<Server*> replicas;
  std::unique_ptr<Sentinels> sentinels;  // null if no Sentinels watch the group
  bool has_alternatives = false;         // another server can replace the primary
  bool is_in_doubt = false;
  bool is_retired = false;          // it is not in the SlotMap, or owns no slot of the cluster
  std::string name = {}, url = {};  // as given in the SlotMap
  unsigned failovers = 0;
  Instant replaced_at{};    // when the primary last changed
  std::uint64_t epoch = 0;  // the Sentinel epoch in which the primary was named
  // The former primaries, each with the epoch in which it was replaced. While its successor has the
  // role, a former primary is accepted again only in a higher epoch, even if it claims the role.
  std::map<const Server*, std::uint64_t> replaced;

  // Returns whether another server may be about to become its primary.
  bool is_unsettled() const { return is_in_doubt || (primary != nullptr && primary->is_silent); }

  // The primary's replication offset and the time at which it was requested. The newest is last.
  struct Sample {
    Instant asked;
    std::int64_t offset;
  };
  std::deque<Sample> samples;

  // `offset` is the current replication offset of `replica`.
  void note_replica(Server& replica, std::int64_t offset) const {
    for (auto sample = samples.rbegin(); sample != samples.rend(); ++sample)
      if (sample->offset <= offset) {
        replica.current_as_of = std::max(replica.current_as_of, sample->asked);
        return;
      }
  }
  void note_primary(Instant asked, std::int64_t offset) {
    samples.push_back({asked, offset});
    if (samples.size() > 16) samples.pop_front();
  }
};

}  // namespace banyan::client

// ServerChoice: decides which server gets a request: the primary of its group, or one of the
// replicas.
//
// Threads   The loop's.
// Failure   If no server will do, may_wait() says whether one can still appear.
#pragma once

#include "base/rng.h"
#include "client/discovery.h"
#include "client/group_table.h"

namespace banyan::client {

class ServerChoice {
 public:
  ServerChoice(Loop& loop, const Deployment& deployment, Rng& rng, const GroupTable& groups,
               Discovery& discovery)
      : loop_(loop), deployment_(deployment), rng_(rng), groups_(groups), discovery_(discovery) {}

  // Returns null if no server will do at present. If the owner of a cluster's slot is not known,
  // the cluster is asked for it.
  Server* choose(const Request& request);
  // Returns whether `request` should wait when choose() has returned `server`, which is null or
  // resting. Otherwise the request fails at once.
  bool may_wait(const Request& request, const Server* server) const;
  // For the reply to a read that must find an earlier write. Returns whether `from` may have lost
  // the role of primary, in which case it has refused that write.
  bool has_missed_write(const Request& request, const Server& from) const;

 private:
  Server* choose_replica(Group& group, const Command& command);

  Loop& loop_;
  const Deployment& deployment_;
  Rng& rng_;
  const GroupTable& groups_;
  Discovery& discovery_;
};

}  // namespace banyan::client

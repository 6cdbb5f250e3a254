// ServerChoice: decides which server gets a request: the primary of its group, or one of the
// replicas.
//
// Threads   Only the event loop's thread.
// Failure   If no server is usable, may_wait() returns whether one can still become usable.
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

  // Returns null if no server is usable at present. If the owner of a cluster's slot is not known,
  // the cluster is asked for it.
  Server* choose(const Request& request);
  // Returns whether `request` should wait when choose() has returned `server`, which is null or
  // backing off. Otherwise the request fails at once.
  bool may_wait(const Request& request, const Server* server) const;
  // Called for the reply to a read that must see an earlier write. Returns whether `from` may have
  // lost the role of primary, in which case it has refused that write.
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

// Roles: changes the primary and the replicas of a group, and carries out what must follow from
// such a change. Every source of topology applies its findings through this class.
//
// Vocabulary   A *replaced* primary has lost its role. It gets a short grace period in which it can
//              send its outstanding replies. After that, the connections that wait for it are
//              closed.
// Invariants   Only a group with alternatives is ever in doubt.
// Threads      Only the event loop's thread.
// Failure      None.
// Callbacks    Only close_replaced() can call an Answer.
#pragma once

#include <utility>
#include <vector>

#include "client/alarm.h"
#include "client/group.h"
#include "client/server_set.h"
#include "client/topology_owner.h"

namespace banyan::client {

class Roles {
 public:
  // `tick` is the alarm of Discovery, whose task calls close_replaced() and examines the groups
  // that are in doubt.
  Roles(Loop& loop, ServerSet& servers, Alarm& tick, TopologyOwner& owner)
      : loop_(loop), servers_(servers), tick_(tick), owner_(owner) {}

  // Starts the search for the group's primary, if another server could have taken the role.
  void doubt(Group& group);
  // Also ends the doubt if `server` is the primary already.
  void set_primary(Group& group, Server& server);
  // Starts the grace period of a primary whose keys `successor` has taken over.
  void on_replaced(Server& before, const Server& successor);
  // Skips the group's own primary and the primaries of other groups.
  void set_replicas(Group& group, const std::vector<Address>& addresses);

  // Returns whether a replaced primary is in its grace period.
  bool has_replaced() const { return !replaced_.empty(); }
  // Closes the waiting connections of the primaries whose grace period has ended by `now`.
  void close_replaced(Instant now);

 private:
  Loop& loop_;
  ServerSet& servers_;
  Alarm& tick_;
  TopologyOwner& owner_;
  std::vector<std::pair<Server*, Instant>> replaced_;  // each with the end of its grace period
};

}  // namespace banyan::client

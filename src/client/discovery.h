// Discovery: keeps the GroupTable of a Router up to date. It owns the sources of topology and
// decides when each of them is consulted.
//
// How it works  A periodic *tick* polls the sources, once a second as a rule and every 20 ms while
//               a group is in doubt. A lost connection or a refused write puts a group in doubt,
//               which brings the tick forward. A primary that the Heartbeat finds silent has the
//               same effect. These are the sources:
//
//                 PrimarySearch    ROLE and Sentinels: which server is the primary of a group
//                 ClusterFollower  CLUSTER SLOTS and redirections: a cluster's groups and slots
//                 SlotMapFollower  the groups and slots of a SlotMap; it has a timer of its own
//                 HomeFollower     the homes of keys in active sites; it has one too
//
//               A source finds servers in the ServerSet, asks them through TopologyOwner, and
//               applies the result through Roles and GroupTable. To add a source, make it a member
//               of this class, and call it from start() and tick().
// Invariants    start() is called once. A deployment in which nothing can change has no tick.
// Threads       Only the event loop's thread.
// Failure       None. While a source does not answer, the table keeps what it has.
// Callbacks     No Answer is called inside a call.
#pragma once

#include <optional>

#include "base/rng.h"
#include "client/alarm.h"
#include "client/cluster_follower.h"
#include "client/heartbeat.h"
#include "client/home_follower.h"
#include "client/primary_search.h"
#include "client/roles.h"
#include "client/slot_map_follower.h"

namespace banyan::client {

class Discovery {
 public:
  Discovery(Loop& loop, const Deployment& deployment, Rng& rng, ServerSet& servers,
            GroupTable& groups, TopologyOwner& owner);

  // Creates the groups of the deployment and asks the first questions, for which the owner must be
  // ready.
  void start();

  // These return null if the deployment is of another kind.
  ClusterFollower* cluster() { return cluster_ ? &*cluster_ : nullptr; }
  SlotMapFollower* slot_map() { return slot_map_ ? &*slot_map_ : nullptr; }
  const SlotMapFollower* slot_map() const { return slot_map_ ? &*slot_map_ : nullptr; }
  HomeFollower* homes() { return homes_ ? &*homes_ : nullptr; }

  KnownTopology known() const;
  bool lacks_slot_map() const { return slot_map_ && !slot_map_->has_map(); }
  // Returns whether connections to a replaced primary are still to be closed.
  bool has_replaced() const { return roles_.has_replaced(); }

  // A connection to `server` has been established.
  void on_reachable(const Server& server);
  // A connection to `server` has ended, or could not be established.
  void on_lost(Server& server, const Link& link, bool had_requests);
  // A server of `group` has refused a command that was meant for the primary.
  void on_not_primary(Group& group) { roles_.doubt(group); }
  // A read could use `replica`, but its role has not been verified yet.
  void on_wanted(Group& group, Server& replica) { search_.check_replica(group, replica); }

 private:
  void tick();

  Loop& loop_;
  const Deployment& deployment_;
  Rng& rng_;
  ServerSet& servers_;
  GroupTable& groups_;
  TopologyOwner& owner_;
  Alarm tick_;
  Heartbeat heartbeat_;
  Roles roles_;
  PrimarySearch search_;
  std::optional<ClusterFollower> cluster_;
  std::optional<SlotMapFollower> slot_map_;
  std::optional<HomeFollower> homes_;
};

}  // namespace banyan::client

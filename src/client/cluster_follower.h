// ClusterFollower: learns the groups of a cluster and the owners of its slots, from CLUSTER SLOTS
// and from redirections.
//
// Invariants   At most one CLUSTER SLOTS is outstanding. Every group of a cluster has a primary.
// Threads      The loop's.
// Failure      Malformed parts of a reply are skipped. If a node refuses CLUSTER SLOTS before any
//              node has answered it, the waiting requests fail with that error.
#pragma once

#include <set>

#include "base/rng.h"
#include "client/group_table.h"
#include "client/roles.h"

namespace banyan::client {

class ClusterFollower {
 public:
  ClusterFollower(Loop& loop, Rng& rng, ServerSet& servers, GroupTable& groups, Roles& roles,
                  TopologyOwner& owner)
      : loop_(loop), rng_(rng), servers_(servers), groups_(groups), roles_(roles), owner_(owner) {}

  // A seed is an address of the URL. Its name may lead to the cluster when no other address does.
  void add_seed(const Address& address) { seeds_.push_back(&servers_.data_server_at(address)); }

  // Asks a random node for the slots, unless a node is being asked or has just been asked.
  void refresh();
  // The same with a much shorter pause, for the time in which a failover is expected.
  void refresh_urgently();
  // This node serves nothing. It may be cut off and not know its successor, so others are asked.
  void on_out_of_service(Server& server);
  // Returns whether the last reply is so old that it should be refreshed without any other reason.
  bool is_stale(Instant now) const;
  // Applies a MOVED or ASK error, given without its '-' and line end, so that the next dispatch
  // sends `request` to the named node. Returns false if the error is malformed.
  bool redirect(Request& request, const Server& from, Bytes error);

 private:
  Server* choose_node();
  void ask_for_slots(Server& server);
  void retire_groups_without_slots(const std::vector<Group*>& owners_before);
  void on_answers(Server& from, const Result<std::vector<resp::Value>>& answers);
  bool apply_slots(const Server& from, const resp::Value& reply);
  Group& group_led_by(Server& server, const std::set<const Server*>& primaries);

  Loop& loop_;
  Rng& rng_;
  ServerSet& servers_;
  GroupTable& groups_;
  Roles& roles_;
  TopologyOwner& owner_;
  Instant next_refresh_{};  // no node is asked before this time
  Instant next_urgent_refresh_{};
  Instant last_map_{};  // when the last usable reply arrived
  bool is_refreshing_ = false;
  bool asks_a_seed_ = false;  // next time
  std::vector<Server*> seeds_;
};

}  // namespace banyan::client

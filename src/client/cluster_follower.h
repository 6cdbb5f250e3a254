// ClusterFollower: learns the groups of a cluster and the owners of its slots, from CLUSTER SLOTS
// and from redirections.
//
// Invariants   At most one CLUSTER SLOTS is outstanding. Every group of a cluster has a primary.
// Threads      Only the event loop's thread.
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

  // A seed is an address from the URL. Its host name may still resolve to a node of the cluster
  // when all other known addresses are out of date.
  void add_seed(const Address& address) { seeds_.push_back(&servers_.data_server_at(address)); }

  // Asks a random node for the slots, unless a node is being asked or has just been asked.
  void refresh();
  // Works like refresh() with a much shorter pause. It is used while a failover is expected.
  void refresh_urgently();
  // Called when a node serves no commands. That node may be partitioned from the cluster and not
  // know that it was replaced, so other nodes are asked for the slots.
  void on_out_of_service(Server& server);
  // Returns whether the last reply is so old that it should be refreshed without any other reason.
  bool is_stale(Instant now) const;
  bool has_recent_map() const { return last_map_ != Instant() && !is_stale(loop_.now()); }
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
  bool asks_a_seed_ = false;  // the next refresh asks a seed
  std::vector<Server*> seeds_;
};

}  // namespace banyan::client

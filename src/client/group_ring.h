// GroupRing: spreads keys over the groups of a deployment without slots, and leaves out the servers
// that fail too often until they answer a PING again. ejections.h has the rule and its vocabulary.
//
// Invariants   Member i of the ring is group i, which is also place i. Only a group that consists
//              of a single server is ever ejected, and none is if the deployment has slots.
// Threads      Only the event loop's thread.
// Failure      None.
#pragma once

#include "client/ejections.h"
#include "client/group_table.h"
#include "client/topology_owner.h"
#include "client/traffic_counter.h"

namespace banyan::client {

class GroupRing {
 public:
  GroupRing(Loop& loop, const Deployment& deployment, const GroupTable& groups,
            TrafficCounter& traffic, TopologyOwner& owner)
      : loop_(loop),
        deployment_(deployment),
        groups_(groups),
        traffic_(traffic),
        owner_(owner),
        ejections_(deployment.ejection, traffic.origins()) {}
  ~GroupRing() { loop_.cancel(test_); }
  GroupRing(const GroupRing&) = delete;
  GroupRing& operator=(const GroupRing&) = delete;

  // Requires a placement. A random placement derives its choice from `request_number`, so that it
  // varies between commands but not between the lookups for one command.
  Place place_of(Bytes key, std::uint64_t request_number) const;
  bool is_ejected(Place place) const {
    return ejections_.is_any() && ejections_.is_ejected()[place];
  }

  void on_reply(std::size_t member) { ejections_.on_reply(member); }
  // A connection to `server` has ended, or a request to it has timed out.
  void on_failure(const Server& server);
  // Applies an ejection or a return that another Router has detected, without reporting or counting
  // it.
  void adopt(const Address& server, bool is_ejected);
  // Counts the ejections and returns of servers, each of which moves keys to other servers.
  std::uint64_t changes() const { return changes_; }

 private:
  void on_changed();
  void wait_for_test();
  void test_ejected();

  Loop& loop_;
  const Deployment& deployment_;
  const GroupTable& groups_;
  TrafficCounter& traffic_;
  TopologyOwner& owner_;
  Ejections ejections_;
  std::uint64_t changes_ = 0;
  TimerId test_ = TimerId::none;
};

}  // namespace banyan::client

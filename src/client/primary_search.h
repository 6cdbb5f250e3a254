// PrimarySearch: finds the primary of a group by asking its servers with ROLE, and by asking its
// Sentinels if it has any. It also creates the group for an origin, because the origin determines
// how the primary is found.
//
// How it works  A server that the Sentinels name becomes the primary once it has confirmed the role
//               itself. Without a report from them, a server that claims the role is accepted only
//               while the group is in doubt and the known primary cannot be reached. If that server
//               then fails too, or turns out to be a replica, the Sentinels' report applies again.
//               The replies to ROLE also show how far each replica lags.
// Invariants    A server has at most one question of poll() outstanding. The epoch of a group
//               decreases only when a majority of its Sentinels has a lower one.
// Threads       Only the event loop's thread.
// Failure       A question that fails is ignored; the next poll() asks again.
#pragma once

#include <optional>

#include "client/group_table.h"
#include "client/roles.h"

namespace banyan::client {

class PrimarySearch {
 public:
  PrimarySearch(Loop& loop, const Deployment& deployment, ServerSet& servers, GroupTable& groups,
                Roles& roles, TopologyOwner& owner)
      : loop_(loop),
        deployment_(deployment),
        servers_(servers),
        groups_(groups),
        roles_(roles),
        owner_(owner) {}

  // Adds a group to the table. It starts in doubt unless the origin is a single data server.
  Group& add_group(const Origin& origin);
  // Replaces the servers of a group that has no Sentinels. The new list includes its primary.
  void set_servers(Group& group, const std::vector<Address>& addresses);
  // Starts looking for another primary, if the group has other servers.
  void doubt(Group& group) { roles_.doubt(group); }
  // Asks the group's Sentinels. Also asks its servers if the group is in doubt or lag is measured.
  void poll(Group& group);
  // Asks a replica for its role, unless that has just been done.
  void check_replica(Group& group, Server& replica);

 private:
  void watch_sentinels(Group& group, const Origin& origin);
  void on_report(Group& group, const std::optional<Sentinels::Report>& report);
  void on_lower_epoch(Group& group, Server& named, std::uint64_t epoch);
  void if_role_is_lost(Group& group, Task then);
  void confirm(Group& group, Server& server, std::uint64_t epoch);
  void ask_role(Server& server, bool pings, Asker::OnAnswers on_answers);
  void ask_roles(Group& group);
  void ask_member(Group& group, Server& server);
  void on_role(Group& group, Server& server, Instant asked, const resp::Value& role);

  Loop& loop_;
  const Deployment& deployment_;
  ServerSet& servers_;
  GroupTable& groups_;
  Roles& roles_;
  TopologyOwner& owner_;
  bool is_role_forbidden_ = false;  // the user may not run ROLE
};

}  // namespace banyan::client

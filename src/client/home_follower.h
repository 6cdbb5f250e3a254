// HomeFollower: finds the site that is to run a command, in a deployment of active sites.
//
// Vocabulary   The first origin is the *local* site. The *home* of a key is the only site that may
//              write it.
// How it works The local primary is asked for the homes once a second, and whenever a site refuses
//              a write. A command goes to the home of the first of its keys that has a home, and
//              otherwise to the local site. If it goes to another site with keys that have
//              no home, it first waits for the writes of the local site (see delivery.h).
// Threads      Only the event loop's thread.
// Failure      Commands with keys wait for the first reply about the homes. If that reply is an
//              error, they fail with it.
// Callbacks    No Answer is called inside a call.
#pragma once

#include <optional>

#include "client/alarm.h"
#include "client/delivery.h"
#include "client/group_table.h"
#include "client/topology_owner.h"

namespace banyan::client {

class HomeFollower {
 public:
  HomeFollower(Loop& loop, const Deployment& deployment, const GroupTable& groups,
               TopologyOwner& owner)
      : loop_(loop), deployment_(deployment), groups_(groups), owner_(owner) {}

  void poll();
  // `commands` are the commands of one request. Returns nullopt if they have to wait until the
  // homes are known.
  struct Route {
    Place place = 0;
    Words other_keys = {};  // if the place is another site, the keys that have no home
  };
  std::optional<Route> route_of(Bytes commands);
  // Works like route_of() for commands that must run at `place`.
  Route route_at(Place place, Bytes commands) const;
  // Returns whether the site of the route has the earlier writes to its other keys. If not, it asks
  // again. `delivery` keeps the state between the calls for one request.
  bool is_delivered(const Route& route, std::shared_ptr<Delivery>& delivery);
  // Called when a site has refused these commands with HOMESITE. Returns whether another site will
  // accept them once all sites agree on the homes.
  bool on_refused(Bytes commands, Bytes error);

 private:
  struct Home {
    std::string pattern;
    Place place;
    friend bool operator==(const Home&, const Home&) = default;
  };
  std::optional<Place> place_of_site(Bytes name) const;
  struct Key {
    Bytes name;  // a view of the commands
    std::optional<Place> home;
  };
  std::vector<Key> keys_in(Bytes commands) const;
  static Route route_to(Place place, const std::vector<Key>& keys);
  void take(const Server& from, const resp::Value& reply);
  void close_if_unreachable(Server& server);

  Loop& loop_;
  const Deployment& deployment_;
  const GroupTable& groups_;
  TopologyOwner& owner_;
  Alarm alarm_{loop_, [this] { poll(); }};
  std::optional<std::vector<Home>> homes_;
  std::string local_name_;
  bool is_asking_ = false;
};

}  // namespace banyan::client

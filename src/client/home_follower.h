// HomeFollower: finds the site that is to run a command, in a deployment of active sites.
//
// The servers do not forward such commands, because they would need much of the proxy to do so.
// They refuse a write at the wrong site, so outdated homes cannot cause a lock to be granted twice.
//
// Vocabulary   The first origin is the *local* site. The *home* of a key is the only site that may
//              write it.
// How it works The local primary is asked for the homes once a second, and whenever a site refuses
//              a write. A command goes to the home of the first of its keys that has a home, and
//              otherwise to the local site. A command whose other keys are written elsewhere waits
//              for those writes, and its reply waits for its own (see delivery.h).
// Threads      Only the event loop's thread.
// Failure      Commands with keys wait for the first reply about the homes. If that reply is an
//              error, they fail with it.
// Callbacks    No Answer is called inside a call.
#pragma once

#include <optional>

#include "client/alarm.h"
#include "client/group_table.h"
#include "client/parked_requests.h"
#include "client/topology_owner.h"

namespace banyan::client {

class HomeFollower {
 public:
  HomeFollower(Loop& loop, const Deployment& deployment, const GroupTable& groups,
               TopologyOwner& owner)
      : loop_(loop), deployment_(deployment), groups_(groups), owner_(owner) {}

  void poll();
  // Sets the place of the request. If the request has to wait, parks it and returns false.
  bool route(Request& request, ParkedRequests& parked);
  // Works like route() for a request whose session is already connected to `server`.
  bool route_to(const Server& server, Request& request, ParkedRequests& parked);
  // For a request that spans sites. Returns true if it has been parked with its reply, until the
  // local site has its writes. Call it again whenever the request is due.
  bool holds_reply(Request& request, Bytes reply, ParkedRequests& parked);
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
  const std::string& name_of(Place place) const {
    return place == 0 ? local_name_ : deployment_.origins[place].site;
  }
  bool send_to(Place place, const std::vector<Key>& keys, Request& request, ParkedRequests& parked);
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

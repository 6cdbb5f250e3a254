// Deployment: what a client is told of its servers (url.h reads it from an address).
//
// Threads   None.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "client/ejections.h"
#include "client/link.h"
#include "topology/placement.h"

namespace banyan::client {

struct Origin {
  std::vector<Address> servers;
  std::string sentinel_group = {};  // set: `servers` are Sentinels, that watch a group by this name
  std::string site = {};            // set: it is this other active site (home_follower.h)
};

// Of all its groups.
struct Deployment {
  std::vector<Origin> origins;  // of a cluster: one, some of its nodes
  bool is_cluster = false;
  std::uint32_t slots = 0;  // of a SlotMap, which also names all groups; 0: there is none
  std::optional<Place> channel_slot = {};  // whose group has all channels, instead of its first
  std::shared_ptr<const topology::Placement> placement = {};  // of keys over several groups
  Login login = {}, sentinel_login = {};
  std::string password_file = {}, sentinel_password_file = {};  // see read_password_files()
  std::string zone = {};                                        // where the client is
  std::vector<Address> order = {};  // of replicas: the first one that will do is read from
  Duration lag_max = 0us;           // for reads from replicas; 0: any
  bool repeats_writes = false;      // also when they may have run
  bool finds_own_writes = false;    // reads from replicas show what this Router has written before
  // CLIENT TRACKING, as each connection says it; see Tracker.
  std::vector<Words> tracking = {};
  Words durability = {};       // CLIENT DURABILITY, as each connection says it; empty: not at all
  EjectionRule ejection = {};  // of origins that are one server, which nothing can replace

  bool has_slots() const { return is_cluster || slots != 0; }
  bool has_sites() const { return !origins.empty() && !origins.back().site.empty(); }
  bool has_prefixes() const { return placement != nullptr && !placement->prefixes().empty(); }
};

}  // namespace banyan::client

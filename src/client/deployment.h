// Deployment: the servers that a client is configured with, and how it uses them. url.h reads this
// from a URL.
//
// Threads   None.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "client/ejections.h"
#include "client/link.h"
#include "topology/known_topology.h"
#include "topology/placement.h"

namespace banyan::client {

using topology::KnownTopology;

struct Origin {
  std::vector<Address> servers;
  // If this is set, `servers` are the Sentinels that watch the group of this name.
  std::string sentinel_group = {};
  // If this is set, the origin is the remote active site of this name (see home_follower.h).
  std::string site = {};
};

// The configuration for all groups of a client.
struct Deployment {
  // A cluster has a single origin, which lists some of its nodes.
  std::vector<Origin> origins;
  bool is_cluster = false;
  // The number of slots in the SlotMap, which also lists all groups, or 0 if there is no map.
  std::uint32_t slots = 0;
  // If this is set, all channels use the group of this slot instead of the first group.
  std::optional<Place> channel_slot = {};
  // How keys are distributed over several groups.
  std::shared_ptr<const topology::Placement> placement = {};
  Login login = {}, sentinel_login = {};
  std::string password_file = {}, sentinel_password_file = {};  // see read_password_files()
  std::string zone = {};                                        // the client's availability zone
  // The order of preference among replicas. Reads go to the first usable one.
  std::vector<Address> order = {};
  Duration lag_max = 0us;       // the maximum lag for reads from replicas; 0 allows any
  bool repeats_writes = false;  // retry writes even if they may have run
  // The error of a command that has succeeded on only some servers has the code UNCERTAIN, not ERR.
  bool has_outcome_codes = false;
  // Reads from replicas see the earlier writes of this Router.
  bool finds_own_writes = false;
  // The CLIENT TRACKING commands that each new connection sends. See Tracker.
  std::vector<Words> tracking = {};
  // The CLIENT DURABILITY command that each new connection sends, or empty for none.
  Words durability = {};
  // This applies to origins that are a single server, which has no replacement.
  EjectionRule ejection = {};
  KnownTopology known = {};  // what another Router has learned about the same servers

  bool has_slots() const { return is_cluster || slots != 0; }
  bool has_sites() const { return !origins.empty() && !origins.back().site.empty(); }
  bool has_prefixes() const { return placement != nullptr && !placement->prefixes().empty(); }
};

}  // namespace banyan::client

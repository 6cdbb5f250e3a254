// Parses the reply to CLUSTER NODES, for the clients of a cluster of Banyan, Redis or Valkey.
//
// Invariants   Every node has an id, and every range holds valid slots in ascending order.
// Threads      Any; a pure function.
// Failure      None. Lines and ranges that cannot be parsed are skipped.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/env.h"

namespace banyan::topology {

// One line of the reply.
struct ClusterNode {
  std::string id = {};
  std::string address = {};     // `endpoint` as text; empty if its host is
  std::string primary_id = {};  // empty unless it is a replica
  std::string bus_port = {};
  bool has_failed = false;    // the flag "fail": most primaries cannot reach it
  bool is_suspected = false;  // the flag "fail?": the node that replies cannot reach it
  bool is_self = false, is_primary = false;
  bool is_connected = false, is_joining = false, lacks_address = false;
  bool has_no_failover = false;  // cluster-replica-no-failover is set
  std::int64_t epoch = 0;
  std::vector<std::pair<int, int>> slots = {};      // the first and the last slot of each range
  std::vector<std::pair<int, int>> migrating = {};  // only the node that replies has these
  Address endpoint = {};                            // a node may not know its own host
  std::string host_name = {};                       // the name that the node announces, if any

  bool is_away() const { return has_failed || is_joining || lacks_address; }
};

std::vector<ClusterNode> read_cluster_nodes(Bytes text);

}  // namespace banyan::topology

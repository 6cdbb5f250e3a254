// Parses the parts of a reply to CLUSTER NODES that the readers of changes need.
//
// Threads   None; a pure function.
#pragma once

#include <string>
#include <vector>

#include "changes/copy_settings.h"

namespace banyan::changes {

inline constexpr std::uint32_t kClusterSlots = 16384;

struct ClusterNode {
  std::string id{};
  std::string primary_id{};  // empty unless it is a replica
  Address address{};         // the host is empty if the node does not know its own
  std::string host_name{};   // the host name that the node announces, if any
  bool is_self = false, is_primary = false;
  bool is_away = false;  // the node has failed, has no address, or has not joined yet
  std::uint64_t epoch = 0;
  SlotRuns slots{};
  SlotRuns migrating{};  // only the node that replies has these

  Claim claim() const;
};

// Lines that cannot be parsed are skipped.
std::vector<ClusterNode> parse_cluster_nodes(Bytes text);

}  // namespace banyan::changes

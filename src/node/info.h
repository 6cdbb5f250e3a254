// The lines of INFO that the parts of a node contribute, one section each, without its headline.
//
// Threads   Under the exclusive gate, on any worker's thread.
#pragma once

#include <string>

#include "node/node.h"

namespace banyan::node {

std::string replication_info(Node& node);  // replication/info_replication.cc
std::string sentinel_info(Node& node);     // sentinel/replies.cc

// A replica begins to follow its primary only after it has loaded its files, but must not pass for
// a primary until then. The shared gate suffices for this call.
bool loads_as_replica(Node& node);  // replication/info_replication.cc

inline const char* mode_of(Node& node) {
  if (node.sentinel() != nullptr) return "sentinel";
  return node.settings().cluster.enabled ? "cluster" : "standalone";
}

inline std::int64_t seconds(Duration duration) {
  return std::chrono::duration_cast<std::chrono::seconds>(duration).count();
}

}  // namespace banyan::node

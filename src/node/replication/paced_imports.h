// PacedImports: the driver of ImportPace. It makes the connections that bring the data of another
// shard yield to this primary's own clients.
//
// Invariants   A move is slowed down only if clients depend on the replicas: with primary-max-lag,
//              in quorum mode, or if a client has recently waited for a replica.
// Threads      The main worker's, inside the gate.
#pragma once

#include "node/replication/bounded_lag.h"
#include "protocols/replication/import_pace.h"

namespace banyan::node {

class PacedImports {
 public:
  PacedImports(Node& node, const BoundedLag& bounded_lag)
      : node_(node), bounded_lag_(bounded_lag) {}

  void on_turn();

 private:
  std::optional<std::int64_t> awaited_confirmation() const;
  void allow(std::int64_t bytes);

  Node& node_;
  const BoundedLag& bounded_lag_;
  replication::ImportPace core_;
};

}  // namespace banyan::node

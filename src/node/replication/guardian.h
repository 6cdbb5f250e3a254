// Guardian: the driver of replication::Safekeeping. It reports this node's history and whether a
// failover is possible to the core, and makes a restarted primary step down for a better replica.
//
// Threads   The main worker's. INFO reads alone.
#pragma once

#include <vector>

#include "node/log/restored.h"
#include "node/node.h"
#include "node/replication/primary_lease.h"
#include "protocols/replication/psync.h"
#include "protocols/replication/replica_feed.h"
#include "protocols/replication/safekeeping.h"

namespace banyan::node {

class Guardian {
 public:
  Guardian(Node& node, replication::Safekeeping& core, PrimaryLease& lease)
      : node_(node), core_(core), lease_(lease) {}

  // Before start(), with the data of the node's files. Alone on the node.
  void on_loaded(const Restored& restored);
  void start(bool is_primary);
  void tick();
  // Before each handshake with a primary.
  void report_history();
  void hear_replica(const replication::ReplicaFeed& replica,
                    const replication::PsyncRequest& request);

  quorum::Tenure tenure() const;  // alone on the node
  // The replicas for which this primary has stepped down. No replica in the list has all the writes
  // of an earlier one and more.
  struct Successor {
    replication::Address address;
    quorum::History history;
  };
  const std::vector<Successor>& successors() const { return successors_; }

 private:
  Instant now() const;

  Node& node_;
  replication::Safekeeping& core_;
  PrimaryLease& lease_;
  bool was_watched_ = false, is_backup_ = false;  // according to the loaded files
  bool lacks_history_ = false;
  std::vector<Successor> successors_;
};

}  // namespace banyan::node

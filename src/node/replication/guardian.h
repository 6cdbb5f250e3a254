// Guardian: the driver of replication::Safekeeping. It tells the core whether a failover could
// follow, and whether this node has data to lose.
//
// Threads   The main worker's.
#pragma once

#include <optional>

#include "node/log/restored.h"
#include "node/node.h"
#include "protocols/replication/psync.h"
#include "protocols/replication/replconf.h"

namespace banyan::node {

class Guardian {
 public:
  Guardian(Node& node, replication::Safekeeping& core) : node_(node), core_(core) {}

  void start();
  void tick();
  // Before start(), with the data of the node's files. Alone on the node.
  void on_loaded(const Restored& restored);
  void on_start_as_replica();
  // The data are all that the log describes: loaded, copied, or our own as a former primary. Alone
  // on the node.
  void on_new_data();
  bool has_keys() const;

  // What a replica claims. Redis and older servers claim nothing, so a watched primary does it for
  // those that have followed one of ours.
  std::optional<replication::Claim> claim_of(const replication::ReplicaProfile& replica,
                                             const replication::PsyncRequest& request);

 private:
  Node& node_;
  replication::Safekeeping& core_;
  bool has_loaded_history_ = false;
};

}  // namespace banyan::node

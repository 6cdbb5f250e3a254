// FullSyncs: the driver of replication::SnapshotPlan: starts snapshots for replicas that need a
// full resync, and reports their end to the feeds. It decides nothing.
//
// A replica cannot join a snapshot that is already going into sockets, so the primary first waits
// for `repl-diskless-sync-delay`. The default of one second is enough for replicas that return
// together. Redis waits longer because each of its snapshots needs a fork.
//
// Vocabulary   The feeds that *share* a snapshot get the same one, from a file or into their
//              sockets.
// Threads      The main worker's.
#pragma once

#include <string>
#include <vector>

#include "node/log/log_history.h"
#include "node/replication/replicas.h"
#include "node/storage/snapshots.h"
#include "protocols/replication/snapshot_plan.h"

namespace banyan::node {

class FullSyncs final : private SocketSnapshotOwner {
 public:
  FullSyncs(Node& node, LogHistory& history, Replicas& replicas);

  void on_settings();
  void request(Feed& feed);
  void forget(const Feed& feed);  // the replica has disconnected
  void tick();
  // Stops a snapshot into sockets that has become useless. Its replicas will ask again.
  void stop_socket_snapshot(Bytes reason);

 private:
  void on_socket_snapshot_over() override;
  void on_file_over(bool ok, std::int64_t bytes);
  void tell(const replication::plan::Event& event);
  void carry_out();
  void start(const replication::plan::StartSnapshot& action);
  void join(std::uint64_t id);
  std::vector<RdbTarget*> report_start();

  Node& node_;
  LogHistory& history_;
  Replicas& replicas_;
  replication::SnapshotPlan plan_;
  replication::plan::Actions actions_;
  bool carrying_out_ = false;
  std::vector<std::uint64_t> sharing_;
  replication::SnapshotTarget target_ = replication::SnapshotTarget::socket;
  replication::Position cut_;
  std::vector<replication::Extension> extensions_;  // those in use when the snapshot began
};

}  // namespace banyan::node

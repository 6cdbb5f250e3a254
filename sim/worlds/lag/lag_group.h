// LagGroup: two or three whole servers with primary-max-lag, and the nodes that fail them over.
//
// Vocabulary   The *servers* hold the data, and the first of them begins as the primary. The
//              *arbiters* are three Sentinels, or the primaries of four more shards of a cluster.
//              A server keeps no files, so one that restarts has lost its data.
// Threads      None.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "resp/value.h"
#include "sim/kernel/world.h"

namespace banyan::sim {

class LagGroup {
 public:
  using Words = std::vector<std::string>;
  enum class Mode : std::uint8_t { sentinels, leases, cluster };
  struct Setup {
    Mode mode = Mode::sentinels;
    Duration bound{};
    std::vector<int> priorities;  // one for each server
    bool has_source = false;  // in a cluster: the first arbiter has a replica, and also slot 16383
  };

  LagGroup(World& world, Setup setup);

  // Returns false if the servers are not in step and known to the arbiters within a minute.
  bool form();
  const Setup& setup() const { return setup_; }
  const std::vector<NodeId>& servers() const { return servers_; }
  const std::vector<NodeId>& arbiters() const { return arbiters_; }
  NodeId source_replica() const { return source_replica_; }
  NodeId client() const { return client_; }
  bool leads(NodeId server);
  // The reply is an error if none comes.
  resp::Value call(NodeId to, const Words& words);

 private:
  NodeId add(const std::string& name, const std::string& configuration, bool is_sentinel);
  std::string server_configuration(std::size_t number) const;
  void join_cluster();
  void replicate(NodeId replica, NodeId primary);
  bool is_whole();

  World& world_;
  const Setup setup_;
  std::vector<NodeId> servers_, arbiters_;
  NodeId source_replica_{}, client_{};
};

}  // namespace banyan::sim

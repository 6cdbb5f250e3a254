// ReplicationTree: servers in a replication tree that the operator changes: replicas follow the
// primary directly or in a chain.
//
// Vocabulary   An *era* is a time in which the primary may lose nothing: it ends when the primary
//              ends, in whatever way, and when the operator names another one. A handover by
//              FAILOVER does not end it: the *heir* takes over with everything that was written.
//              The *plan* is what each node should follow. A node starts with it, as if the
//              operator had written it into its configuration; nodes that run are told. In a *slow*
//              tree some nodes take their time for each key of a snapshot, or of a load, so that
//              writes, splits and cuts come between.
// Threads      None. Must not outlive its World.
// Failure      failure() says that a node ended in a way that it never should.
#pragma once

#include "sim/worlds/server_node.h"

namespace banyan::sim {

struct Handicaps {
  std::int64_t save = 0, load = 0;  // microseconds a key, as the settings have it; 0 is no delay
  bool lacks_room = false;          // for two copies, so it frees its data before it loads others
};

class ReplicationTree {
 public:
  // One node for each of `handicaps`.
  ReplicationTree(World& world, Rng& rng, const std::vector<Handicaps>& handicaps);

  // Restarts nodes that ended and tells those that do not follow the plan.
  void tick();
  // Makes another node the primary, and draws which nodes follow it directly.
  void switch_roles();
  // Has the primary hand its role to one of its replicas.
  void hand_over();
  // A good order to end; the node is restarted.
  void terminate_one();

  NodeId primary() const { return primary_; }
  std::uint64_t era() const { return era_; }
  bool follows_primary(NodeId node) const;  // directly
  // How often the node was started: a number that changes when it lost its memory.
  unsigned starts(NodeId node) const { return starts_.at(node); }
  bool is_in_place(NodeId node);
  server::Server* find(NodeId node) { return find_server(world_, node); }
  World& world() { return world_; }
  const std::string& failure() const { return failure_; }

 private:
  std::unique_ptr<Node> start(Env& env, NodeId node);
  std::string draw_settings(Rng& rng);
  void draw_plan();
  void instruct(NodeId node);
  void watch_hand_over();

  World& world_;
  Rng& rng_;
  config::Settings settings_;
  std::string text_;
  NodeId primary_ = NodeId::none;
  std::uint64_t era_ = 1;
  NodeId heir_ = NodeId::none;
  unsigned heir_starts_ = 0;
  Instant handed_over_at_{};
  std::map<NodeId, NodeId> follows_;  // none: it is the primary
  std::map<NodeId, unsigned> starts_;
  std::map<NodeId, Handicaps> handicaps_;
  std::string failure_;
};

}  // namespace banyan::sim

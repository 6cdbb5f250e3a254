// Scene: what the plays of the workers world act in: a node with several workers, a replica of it
// where one is needed, and clients. A *play* checks one promise; all of them together say that what
// clients can observe of the node has one serial order that agrees with real time.
//
// Threads   None.
#pragma once

#include <span>

#include "sim/worlds/resp_client.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {

class Scene {
 public:
  Scene(Stage& on, Rng& draws, NodeId with, NodeId its_replica)
      : stage(on),
        rng(draws),
        node(with),
        replica(its_replica),
        machine_(on.world().add_bystander("clients")) {}

  // A new client, connected. They come to the workers in turn.
  RespClient& client() { return client_of(node); }
  RespClient& client_of(NodeId to) {
    RespClient& added = clients_.emplace_back(stage, machine_);
    added.connect(to, ServerNode::kPort);
    return added;
  }
  // About as long as a command takes from one to another.
  void moment() {
    if (rng.chance(0.7)) stage.pause(draw_exponential(rng, Duration(1 << rng.below(9))));
  }
  void expect(bool holds, const std::string& otherwise) {
    if (!holds) stage.fail(otherwise);
  }
  bool has_caught_up(NodeId primary, NodeId follower);
  // The follower has caught up, and nothing is under way on either node.
  void wait_in_step(NodeId primary, NodeId follower);

  Stage& stage;
  Rng& rng;
  NodeId node, replica;

 private:
  NodeId machine_;
  std::deque<RespClient> clients_;
};

struct Play {
  const char* name;
  void (*act)(Scene&);
  bool has_replica = false;
};

std::span<const Play> plays_about_data();      // workers_data.cc
std::span<const Play> plays_about_roles();     // workers_roles.cc
std::span<const Play> plays_about_messages();  // workers_messages.cc
std::span<const Play> plays_about_writes();    // workers_writes.cc

}  // namespace banyan::sim

// ServerNode: a whole server as a node of the virtual world. If the environment has
// BANYAN_SIM_ON_DISK, each server but an active site moves all its values to disk before each
// command.
//
// Threads   None.
// Failure   start() logs why a node could not start, and returns null.
#pragma once

#include "programs/server/server.h"
#include "sim/kernel/world.h"

namespace banyan::sim {

class ServerNode final : public Node {
 public:
  static constexpr std::uint16_t kPort = 6379;

  // `text`, in redis.conf's syntax, is read over `settings`.
  static std::unique_ptr<Node> start(Env& env, const config::Settings& settings, Bytes text);

  ServerNode(Env& env, config::Loaded loaded)
      : server_(env, std::move(loaded), &static_cast<SimEnv&>(env)) {}

  server::Server& server() { return server_; }

 private:
  server::Server server_;
};

// The server that runs on `node`; null when it is down.
server::Server* find_server(World& world, NodeId node);

}  // namespace banyan::sim

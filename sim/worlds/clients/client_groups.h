// ClientGroups: the servers that clients and proxies are tested with: a cluster, a group that
// Sentinels watch, or a list of a primary and its replicas. Their roles and slots change.
//
// Threads      None. Must not outlive its World.
#pragma once

#include "client/router.h"
#include "sim/worlds/clients/client_servers.h"

namespace banyan::sim {

// Draws network faults that clients notice. Disk faults are irrelevant here.
Faults draw_client_network(Rng& rng);

class ClientGroups {
 public:
  enum class Kind : std::uint8_t { cluster, sentinels, list };

  // With `refuses`, servers occasionally refuse a command with a temporary error.
  ClientGroups(World& world, Rng& rng, Kind kind, bool refuses = true);

  Truth& truth() { return truth_; }
  client::Deployment describe() const;
  // These return whether anything has changed.
  bool change_something();
  // A primary that is down is replaced after a while.
  bool replace_the_dead();

  // "{tag}" of a key whose slot is one of those that move.
  static constexpr std::size_t kSlotsInUse = 8;
  const std::string& tag_of(std::size_t number);

 private:
  void make_servers(bool refuses);

  World& world_;
  Rng& rng_;
  const Kind kind_;
  Truth truth_;
  std::vector<NodeId> sentinels_;
  std::map<std::size_t, std::string> tags_;
};

}  // namespace banyan::sim

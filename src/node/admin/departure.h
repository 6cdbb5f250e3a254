// Departure: before a primary under Sentinels shuts down, a replica takes over its role.
//
// The primary says in INFO that it is leaving, and Banyan's Sentinels answer with a coordinated
// failover (protocols/sentinel/upkeep.h).
//
// Threads   The main worker's.
// Failure   The shutdown goes on if no failover begins in time, or none ends in shutdown-timeout.
#pragma once

#include "base/env.h"

namespace banyan::node {

class Node;

class Departure {
 public:
  explicit Departure(Node& node) : node_(node) {}

  // Calls `over` when a replica has taken over or none will. A second call ends the wait at once.
  void begin(Task over);
  void tick();

 private:
  bool has_successor() const;
  void announce(bool is_leaving);
  void end();

  Node& node_;
  Task over_;  // null: the node stays
  Instant begun_at_{}, asked_at_{};
};

}  // namespace banyan::node

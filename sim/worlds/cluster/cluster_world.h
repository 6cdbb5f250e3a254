// The cluster world: the cores of 6 to 60 nodes, with a model of their data. It checks what
// ClusterChecker says, and in each phase:
//
//   birth     nodes that know no other node meet, own slots, and get replicas
//   calm      without faults there are no failovers
//   trouble   crashes, cuts, freezes, slow and full disks, clocks that jump, and commands
//             that order failovers, move slots and raise epochs
//   healed    soon all nodes agree: each slot has one owner, with an epoch of its own, and every
//             replica follows one of the owners
//   a scene   one of these: all nodes return with other addresses, and find each other by name;
//             a primary returns without its data, and its replica takes over before it serves
//   a cut     if no timeout was set: frozen nodes neither stop nor replace a primary; one that is
//             cut off stops, and is replaced within three seconds
//   a death   a primary dies for good, also by loss of power, or with another node at its address:
//             a replica soon serves its slots
//
// Threads   None.
#pragma once

#include "base/result.h"
#include "base/time.h"

namespace banyan::sim {

struct ClusterReport {
  std::uint64_t event_hash = 0;
  std::uint64_t wins = 0;
  Duration outage{};  // of the death at the end
  Duration node_timeout{};
};

// The error says what went wrong, with what the nodes logged.
Result<ClusterReport> run_cluster_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim

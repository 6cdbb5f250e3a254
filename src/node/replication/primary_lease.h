// PrimaryLease: the driver of replication::Leadership: passes on what Sentinels and replicas
// report, and puts the core's decisions into the policy, which all workers read.
//
// Invariants   The end of the lease in the policy always equals the core's. Only the main worker
//              changes the core's state.
// Threads      hear(): any worker's, inside the gate; the rest the main worker's. INFO reads alone.
#pragma once

#include <atomic>
#include <mutex>
#include <set>
#include <string>

#include "node/node.h"
#include "protocols/replication/leadership.h"

namespace banyan::node {

class PrimaryLease {
 public:
  using Cause = replication::Leadership::Cause;
  struct Answer {
    Instant stamp;
    Duration length;  // how long the Sentinel is bound; 0 if it is not bound
  };

  explicit PrimaryLease(Node& node) : node_(node) {}

  // LEASE: a Sentinel, one of `voters`, regards us as the primary.
  Answer hear(const std::string& sentinel, std::size_t voters, Instant stamp, Instant now);

  void on_settings();
  void lead(Cause cause);
  void follow();
  // The node starts as a primary. `was_watched` means that Sentinels monitored it before its
  // restart.
  void restart(bool was_watched) { lead(was_watched ? Cause::rejoin : Cause::restart); }
  void await_member();
  void step_down();
  bool is_behind() const { return leadership_.state() == replication::Leadership::State::behind; }
  // Whether one of Banyan's Sentinels regards this node as the primary, or knows of its refusal.
  bool has_sentinel() const;
  // Whether this primary is unsure of its role, so that no replica may copy its data.
  bool is_in_doubt() const { return node_.policy().standing != dispatch::Standing::leads; }
  // Whether the Sentinels that have sent LEASE, apart from these, include one of every majority.
  bool has_witnesses_besides(const std::set<std::string>& excluded);
  void tick();

  const replication::Leadership& leadership() const { return leadership_; }

 private:
  template <class Change>
  void change(const Change& apply);
  void publish_lease();

  Node& node_;
  std::mutex mutex_;  // protects leadership_
  replication::Leadership leadership_;
  std::atomic<Instant> heard_at_{};  // when a Sentinel last sent LEASE
};

}  // namespace banyan::node

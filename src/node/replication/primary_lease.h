// PrimaryLease: the driver of replication::Leadership: passes on what Sentinels and replicas
// report, and puts the core's decisions into the policy, which all workers read.
//
// Invariants   The end of the lease in the policy always equals the core's. Only the main worker
//              changes the core's state.
// Threads      hear(): any worker's, inside the gate; the rest the main worker's. INFO reads alone.
#pragma once

#include <atomic>
#include <mutex>
#include <string>

#include "node/node.h"
#include "protocols/replication/leadership.h"
#include "protocols/replication/psync.h"
#include "protocols/replication/safekeeping.h"

namespace banyan::node {

class PrimaryLease {
 public:
  using Cause = replication::Leadership::Cause;
  struct Answer {
    Instant stamp;
    Duration length;  // for which the Sentinel is bound; 0: not at all
  };

  explicit PrimaryLease(Node& node) : node_(node) {}

  // LEASE: a Sentinel, one of `voters`, regards us as the primary.
  Answer hear(const std::string& sentinel, std::size_t voters, Instant stamp, Instant now);

  void on_settings();
  void lead(Cause cause);
  void follow();
  // The node begins as a primary, with the data of its files or with none.
  void restart(bool is_empty);
  // REPLICAOF NO ONE for a primary: makes it serve, and no replica can make it step down any more.
  void insist();
  // A replica wants to continue, and `own` describes our log.
  void hear_replica(std::string address, const replication::PsyncRequest& request,
                    const std::optional<replication::Claim>& claim,
                    const replication::LogWindow& own, bool has_keys);
  bool is_behind() const { return leadership_.state() == replication::Leadership::State::behind; }
  bool began_empty() const { return began_empty_; }
  // The history of the last replica that was better than this node; empty: there was none.
  const std::string& better_history() const { return better_history_; }
  // That replica's address, as INFO has it.
  const std::string& better_replica() const { return better_replica_; }
  // Whether one of Banyan's Sentinels regards this node as the primary.
  bool has_sentinel() const;
  // No replica may take data from this node.
  bool is_in_doubt() const { return node_.policy().standing != dispatch::Standing::leads; }
  void tick();

  const replication::Leadership& leadership() const { return leadership_; }

 private:
  template <class Change>
  void change(const Change& apply);
  void tell_workers();

  Node& node_;
  std::mutex mutex_;  // of the core
  replication::Leadership leadership_;
  std::atomic<Instant> heard_at_{};  // a Sentinel
  bool began_empty_ = false;
  std::string better_history_, better_replica_;
};

}  // namespace banyan::node

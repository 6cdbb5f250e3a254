// BoundedLag: the driver of LagBound. It holds and refuses writes for primary-max-lag, and keeps
// the lag floor for Sentinels and the cluster.
//
// Threads   The main worker's, inside the gate. floor(): any thread. INFO reads alone on the node.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "node/replication/replicas.h"
#include "protocols/quorum/history.h"
#include "protocols/replication/lag_bound.h"

namespace banyan::node {

class Guardian;
class PrimaryLease;

class BoundedLag {
 public:
  BoundedLag(Node& node, Replicas& replicas, const PrimaryLease& lease, const Guardian& guardian)
      : node_(node), replicas_(replicas), lease_(lease), guardian_(guardian) {}

  // Called when the settings or the role have changed. A new primary must call it before its first
  // write.
  void configure();
  // Called when a replica has acknowledged more.
  void look();
  void tick();

  const replication::LagBound& core() const { return core_; }
  std::optional<quorum::Position> floor() const;
  // The most that a replica that could be promoted has confirmed.
  std::optional<std::int64_t> best_confirmed() const;
  // The number of replicas that could be promoted and have confirmed the floor.
  std::size_t replicas_within() const;
  std::string info() const;  // empty without the setting

 private:
  using State = replication::LagBound::State;

  struct Progress {
    std::int64_t acked = 0;
    Instant since{};
    bool was_reset = false;  // its connection, at this offset
  };

  Duration setting() const;
  void explain_absence();
  void publish();
  void replace_stuck_links();

  Node& node_;
  Replicas& replicas_;
  const PrimaryLease& lease_;
  const Guardian& guardian_;
  replication::LagBound core_;
  Duration told_{};  // the setting that Sentinels know
  Instant published_until_ = Instant::max();
  std::map<std::string, Progress> progress_;  // of each replica, by name, while writes are held
  mutable std::mutex mutex_;                  // guards floor_
  std::optional<quorum::Position> floor_;
};

}  // namespace banyan::node

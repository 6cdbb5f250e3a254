// Meter: turns what the nodes of a cluster report into the loads of its shards.
//
// Invariants   A sample without an obstacle has a load for each shard, measured by the clock of its
//              primary over at least one period.
// Threads      None. The time is a parameter.
#pragma once

#include "balancer/policy.h"
#include "operations/survey.h"

namespace banyan::balancer {

class Meter {
 public:
  explicit Meter(Duration period) : period_(period) {}

  // Fills in the shards and the obstacle.
  Sample look(const operations::Survey& survey);

 private:
  struct Counters {
    std::int64_t clock_ms, cpu_ms, net_bytes;
  };
  struct Gauge {
    Counters last;
    std::optional<Load> rates = {};
  };

  void update(Gauge& gauge, const operations::Facts& facts) const;

  const Duration period_;
  std::map<std::string, Gauge> gauges_;  // by the run id of a primary
  std::set<std::string> processes_;      // the run ids of all nodes
};

}  // namespace banyan::balancer

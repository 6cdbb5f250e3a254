// Sizer: says how many shards the load needs, and when the memory will be full.
//
// Invariants   After a shard is added or removed, the use lies between the two thresholds, so the
//              same load never leads to the opposite change.
// Threads      None. The time is a parameter.
#pragma once

#include <deque>
#include <optional>

#include "balancer/load.h"
#include "balancer/settings.h"

namespace banyan::balancer {

class Sizer {
 public:
  static constexpr double kHighUse = 0.7, kLowUse = 0.3, kWantedUse = 0.6;

  struct Need {
    int shards;
    Measure measure;  // the one that is used most
    double use;
  };

  explicit Sizer(const Settings& settings) : settings_(settings) {}

  // Returns what the load has needed for long enough, unless that is the present number.
  std::optional<Need> look(std::span<const Shard> shards, Instant now);
  // Returns nothing if the data do not grow, or if keys are evicted.
  std::optional<Duration> time_until_full() const { return time_until_full_; }
  // Makes the next look begin the wait anew.
  void rest() { high_since_ = low_since_ = std::nullopt; }

 private:
  void forecast(std::span<const Shard> shards, Instant now);

  const Settings settings_;
  std::size_t shards_ = 0;
  std::optional<Instant> high_since_, low_since_;
  std::deque<std::pair<Instant, double>> memory_;  // the use, once in each period of patience
  std::optional<Duration> time_until_full_;
};

// Returns the part of the capacity of all shards that is in use.
double use_of(std::span<const Shard> shards, Measure measure);

}  // namespace banyan::balancer

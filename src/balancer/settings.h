// Settings: what a user wants of the balancer. docs/balancing.md explains them.
//
// Threads   None; a value.
#pragma once

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "base/time.h"

namespace banyan::balancer {

enum class Mode : std::uint8_t { off, dry_run, load };
inline constexpr std::array<Bytes, 3> kModeNames = {"off", "dry-run", "load"};

constexpr bool is_patience(std::int64_t ms) { return ms >= 4000 && ms <= 86'400'000; }

struct Settings {
  Mode mode = Mode::off;
  Duration patience = 180s;            // for how long a condition must hold before anything is done
  int busy_percent = 20;               // of a shard's capacity, below which its skew does no harm
  int shards_min = 0, shards_max = 0;  // equal if the number of shards cannot be changed

  Duration sample_period() const { return std::max<Duration>(patience / 18, 1s); }
  // After this time, the last sample covers nothing from before.
  Duration settling_time() const { return 3 * sample_period(); }
  Duration rest_of_moved_slots() const { return 10 * patience; }
  Duration patience_to_shrink() const { return 20 * patience; }
  double busy_share() const { return busy_percent / 100.0; }

  bool operator==(const Settings&) const = default;
};

}  // namespace banyan::balancer

#include "balancer/sizer.h"

#include <cmath>

namespace banyan::balancer {

// Three shards are the fewest that a cluster has.
static_assert(Sizer::kLowUse * 4 / 3 < Sizer::kHighUse && Sizer::kHighUse * 3 / 4 > Sizer::kLowUse);

double use_of(std::span<const Shard> shards, Measure measure) {
  double load = 0, capacity = 0;
  for (const Shard& each : shards) {
    load += each.load[measure];
    capacity += each.capacity[measure];
  }
  return load / capacity;
}

std::optional<Sizer::Need> Sizer::look(std::span<const Shard> shards, Instant now) {
  if (std::exchange(shards_, shards.size()) != shards.size()) {
    rest();
    memory_.clear();
  }
  forecast(shards, now);
  const int count = static_cast<int>(shards.size());
  // A cache is full by design. It grows only if its user has allowed more shards.
  const bool is_full_cache =
      count >= settings_.shards_max && std::ranges::any_of(shards, &Shard::evicts);
  const double processor = use_of(shards, Measure::processor);
  const double memory = std::min(use_of(shards, Measure::memory), is_full_cache ? kHighUse : 1e9);
  const double use = std::max(processor, memory);
  const auto has_lasted = [now](std::optional<Instant>& since, bool holds, Duration time) {
    since = holds ? std::optional(since.value_or(now)) : std::nullopt;
    return since && now - *since >= time;
  };
  const bool is_high = has_lasted(high_since_, use > kHighUse, settings_.patience);
  const bool is_low = has_lasted(low_since_, use < kLowUse, settings_.patience_to_shrink());
  if (!is_high && !(is_low && count > std::max(settings_.shards_min, 3))) return std::nullopt;
  return Need{is_high ? static_cast<int>(std::ceil(count * use / kWantedUse)) : count - 1,
              processor > memory ? Measure::processor : Measure::memory, use};
}

void Sizer::forecast(std::span<const Shard> shards, Instant now) {
  constexpr std::size_t kPoints = 20;
  constexpr double kHorizonS = 90 * 86'400;
  constexpr double kNoise = 1e-3;  // the buffers of clients come and go
  if (!memory_.empty() && now - memory_.back().first < settings_.patience) return;
  const double use = use_of(shards, Measure::memory);
  memory_.emplace_back(now, use);
  if (memory_.size() > kPoints) memory_.pop_front();
  time_until_full_.reset();
  // A single step, such as the second copy of a slot that moves, is not a trend.
  const auto [since, earlier] = memory_.front();
  const double midway = memory_[memory_.size() / 2].second;
  if (std::min(use - midway, midway - earlier) < kNoise / 2 ||
      std::ranges::any_of(shards, &Shard::evicts))
    return;
  const double seconds =
      std::max(1 - use, 0.0) / (use - earlier) * std::chrono::duration<double>(now - since).count();
  if (seconds < kHorizonS) time_until_full_ = std::chrono::seconds(std::llround(seconds));
}

}  // namespace banyan::balancer

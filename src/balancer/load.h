// The load of shards and slots.
//
// Vocabulary   A shard is *busy* in a measure if it uses at least Settings::busy_share() of its
//              capacity. It is *skewed* if it is busy and has more than kSkew times the mean load.
// Threads      None; values.
#pragma once

#include <array>
#include <span>
#include <string>
#include <vector>

#include "operations/slot_ranges.h"

namespace banyan::balancer {

inline constexpr double kSkew = 1.25;

// The units are processors, bytes a second, and bytes. Where two measures ask for opposite moves,
// the earlier one wins.
enum class Measure : std::uint8_t { processor, traffic, memory };
inline constexpr std::array kMeasures = {Measure::processor, Measure::traffic, Measure::memory};

inline Bytes name_of(Measure measure) {
  constexpr std::array<Bytes, 3> kNames = {"processor time", "traffic", "memory"};
  return kNames.at(static_cast<std::size_t>(measure));
}

template <class T>
struct ByMeasure {
  std::array<T, kMeasures.size()> all = {};

  T& operator[](Measure measure) { return all.at(static_cast<std::size_t>(measure)); }
  const T& operator[](Measure measure) const { return all.at(static_cast<std::size_t>(measure)); }
};
using Load = ByMeasure<double>;

// A move takes effect only between shards whose identities and slots are still as planned.
struct Holding {
  std::string name;          // the address of the primary
  std::string process = {};  // its run id
  operations::SlotRanges slots = {};

  bool operator==(const Holding&) const = default;
};

struct Shard : Holding {
  Load load = {}, capacity = {};
  bool evicts = false;

  double use(Measure measure) const { return load[measure] / capacity[measure]; }
};

inline double mean_of(std::span<const Shard> shards, Measure measure) {
  double sum = 0;
  for (const Shard& each : shards) sum += each.load[measure];
  return sum / static_cast<double>(shards.size());
}

}  // namespace banyan::balancer

// Relief: the moves that take the excess load from skewed shards, and carry few bytes.
//
// Unlike operations::balance_costs(), which a person starts to make all loads equal, this leaves
// alone what is good enough, and considers all measures.
//
// Invariants   The plan does not raise the highest load. No move takes the last slot of a shard,
//              fills the memory of its target beyond kRoomShare, or skews its target in a measure
//              that has precedence.
// Threads      None; a pure function.
#pragma once

#include <optional>

#include "balancer/load.h"

namespace banyan::balancer {

// The rest of the memory is for writes during the move, and for errors in the sizes of slots.
inline constexpr double kRoomShare = 0.8;

struct Move {
  std::size_t from, to;  // positions among the shards
  operations::SlotRanges slots = {};
  double bytes = 0;
};

struct HeavySlot {
  int slot;
  std::size_t shard;
  double share;  // of the whole load
};

struct Relief {
  std::vector<Move> moves = {};
  double peak_after = 1;  // the highest load of a relieved shard, as a multiple of the mean
  std::optional<HeavySlot> heavy = {};  // a slot that alone skews any shard that has it
  bool lacks_room = false;              // a slot has stayed because no target has the memory
};

struct ReliefRequest {
  std::span<const Shard> shards;
  std::span<const Load> slots;  // by slot
  Measure measure;
  std::vector<bool> is_skewed;   // by shard
  std::vector<bool> is_resting;  // by slot; these do not move
  ByMeasure<bool> is_contended;  // some shard is busy in this measure
};

Relief plan_relief(const ReliefRequest& request);

inline bool has_room(const Shard& target, double bytes) {
  return target.load[Measure::memory] + bytes <= kRoomShare * target.capacity[Measure::memory];
}

}  // namespace banyan::balancer

// SlotTenure: tracks for which slots, and at which offsets, the stream of one shard represents the
// source.
//
// While a slot moves, its keys appear in the streams of two shards: the old owner deletes them, and
// the new one stores them and may repeat the old one's writes. Neither is a change of the source.
//
//   foreign --claimed--> arriving --a walk begins--> walking --all keys are listed--> stable
//   any other --no longer claimed--> leaving --the stream has passed that moment--> foreign
//
// Invariants   A change is applied only if the shard has owned its slot without interruption since
//              the target received all keys of that slot.
// Threads      None.
#pragma once

#include <limits>

#include "changes/progress.h"

namespace banyan::changes {

// What to do with a change, for one of its keys.
enum class KeyAction : std::uint8_t {
  apply,
  read,  // the key is unsure, and must be read from its owner
  ignore,
};

class SlotTenure {
 public:
  // `stable` holds the slots that the shard owned at the position from which its stream resumes.
  explicit SlotTenure(const SlotSet& stable);

  // Records the slots that the shard has reported at or before `offset`. A slot that is `moving` is
  // migrating to another shard, but still accepts writes here.
  void update(const SlotSet& owned, const SlotSet& moving, std::int64_t offset);
  // Records that a snapshot is delivering all keys of the owned slots. Returns the other slots
  // whose last changes, from `offset` on, will now never be seen.
  SlotSet on_snapshot(std::int64_t offset);
  // Records a gap in the polls. Up to `offset`, the shard may have owned any slot for a while
  // without this being noticed.
  void on_unwatched(std::int64_t offset) { unwatched_until_ = offset; }
  // The target needs all keys of these slots again.
  void regain(const SlotSet& slots);

  // Returns whether there are slots whose keys must be listed.
  bool begin_walk();
  bool is_walked(std::uint32_t slot) const { return slots_[slot].state == State::walking; }
  void end_walk(std::int64_t offset);
  void cancel_walk();

  std::uint32_t size() const { return static_cast<std::uint32_t>(slots_.size()); }
  KeyAction action_for(std::uint32_t slot, std::int64_t offset) const;
  bool owns(std::uint32_t slot) const;
  bool is_moving(std::uint32_t slot) const;
  bool has_arrivals() const;
  SlotSet owned() const;
  // Returns the slots that a restart at `offset` may treat as owned by the shard.
  const SlotRuns& at(std::int64_t offset) const;

 private:
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();
  enum class State : std::uint8_t { foreign, arriving, walking, stable, leaving };
  struct Slot {
    State state = State::foreign;
    // In the states stable and leaving, the keys of changes up to this offset are read again.
    std::int64_t bound = -1;
  };

  void change(State from, Slot to);

  std::vector<Slot> slots_;
  bool has_arriving_ = false;
  std::int64_t unwatched_until_ = -1;
  // The cached result of at(). It is valid for offsets from `runs_from_` up to, but not including,
  // `runs_until_`.
  mutable SlotRuns runs_;
  mutable std::int64_t runs_from_ = 0, runs_until_ = 0;
};

}  // namespace banyan::changes

// Departures: the slots whose keys this node has sent away, until their new owner has them on its
// disk. Until then this node must keep a copy, because a loss of power would destroy the other one.
//
// Vocabulary   A primary reports which of its slots are *unsaved*: it has received their keys, but
//              its files do not have them yet. A node without persistence reports none, and neither
//              do Redis and Valkey. To its replicas, a primary reports the slots that are *left*:
//              any keys that they have there are old copies.
// Invariants   A report counts only if it came over a link that is older than the departure. An
//              owner that has restarted has nothing unsaved either, but it may have lost the keys.
// Threads      None.
#pragma once

#include <map>

#include "protocols/cluster/state.h"

namespace banyan::cluster {

class Departures {
 public:
  void add(const SlotSet& slots, const State& state);
  void remove(const SlotSet& slots);
  const SlotSet& slots() const { return all_; }

  // Removes the slots whose wait is over. Returns those of them whose keys may exist only here.
  SlotSet settle(const State& state);

 private:
  std::map<std::uint64_t, SlotSet> by_last_link_;  // State::last_link at the departure
  SlotSet all_;
};

void on_unsaved_slots(Node& sender, const Received& event);
void on_left_slots(const Node& sender, const Received& event, State& state);
void ask_for_saves(Step& step);    // each tick
void tell_left_slots(Step& step);  // each tick

}  // namespace banyan::cluster

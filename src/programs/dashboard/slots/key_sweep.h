// KeySweep: walks over the keys of a primary and deletes those of some slots that it does not have.
//
// Invariants   Keys are deleted only while the primary has the given text of the SlotMap: an
//              order that arrives late, from a dashboard that was frozen, deletes nothing.
// Threads      The loop's.
// Failure      The first error ends it, or the first key that must not be there.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "operations/caller.h"

namespace banyan::dashboard::slots {

struct Sweep {
  std::string server;
  std::string map;
  std::vector<bool> deleted;         // by slot
  std::vector<bool> forbidden = {};  // by slot: a key there is an error; empty: none is
  bool ends_copies = false;  // first: a dashboard that was frozen may still have keys on their way
  Duration pause = 0us;      // between two looks
  std::shared_ptr<const bool> ended;  // it stops without a word when this is true
};
using OnSwept = std::move_only_function<void(Result<> done)>;

void run_sweep(Loop& loop, Caller& caller, Sweep sweep, OnSwept on_swept);

}  // namespace banyan::dashboard::slots

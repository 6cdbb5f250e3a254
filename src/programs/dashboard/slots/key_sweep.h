// KeySweep: scans the keys of a primary and deletes those in certain slots that it does not own.
//
// Invariants   Keys are deleted only while the primary has the given text of the SlotMap. A command
//              that arrives late, from a dashboard that was frozen, therefore deletes nothing.
// Threads      The event loop's thread.
// Failure      The sweep stops at the first error, or at the first key in a forbidden slot.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "operations/caller.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard::slots {

struct Sweep {
  std::string server;
  std::string map;
  std::vector<bool> deleted;         // by slot
  std::vector<bool> forbidden = {};  // by slot: a key there is an error; may be empty
  // First stop any copy, because a dashboard that was frozen may still be sending keys.
  bool ends_copies = false;
  Duration pause = 0us;               // between two SCAN calls
  std::shared_ptr<const bool> ended;  // when true, the sweep stops without a callback
};
using OnSwept = std::move_only_function<void(Result<> done)>;

void run_sweep(Loop& loop, Caller& caller, Sweep sweep, OnSwept on_swept);

}  // namespace banyan::dashboard::slots

// How the writes to one key run again on the value that was copied from another site (replay.h).
//
// The rule     The writes run in the order of their times. As in a merge, a removal spares the
//              additions that are known to be concurrent, the later of two values wins, and a pop
//              removes the element that its client received. If a write fails, or may overwrite a
//              change that it had not seen, the value in question is set aside.
// Threads      The caller is alone on the node.
#pragma once

#include "protocols/active/copies/replayed_key.h"

namespace banyan::active {

// The commands of a replay, both as the writes that other sites merge and as their outcome here.
struct Replayed {
  bool write(unsigned number, const Command& words);  // returns false if the command fails
  void run_all(unsigned number, Bytes commands, Time written);  // for a whole key
  void add_write(unsigned number, Bytes commands);              // without an outcome
  // Saves a value, which is given as whole_commands(), and reports the conflict.
  void set_aside(unsigned number, Bytes value);

  Block outcome;
  std::string writes{};
  unsigned database = 0;
  Dot origin{};  // of the following writes
};

// Returns false, without having changed the key, if its writes cannot run again. It sets `is_whole`
// if it writes our value as a whole.
bool replay_key(unsigned database, Bytes name, ReplayedKey& key, Replayed& out);

}  // namespace banyan::active

// EntryFormat: how a walk over the keys (node/storage/rdb_walk.h) writes them, if not as RDB.
//
// Threads   One call at a time, from any thread.
#pragma once

#include <string>

#include "data/persist/value_progress.h"
#include "data/store/entry.h"

namespace banyan::persist {

class EntryFormat {
 public:
  virtual ~EntryFormat() = default;

  virtual void begin(std::string& /*out*/) {}
  // The entries that begin from now on belong to this database.
  virtual void select(std::string& out, unsigned database) = 0;
  // Writes a piece of the entry, and returns true if it was the last. Other entries may be written
  // between two pieces, to another string.
  virtual bool append(std::string& out, const store::Entry& entry, ValueProgress& progress) = 0;
  virtual void end(std::string& /*out*/) {}
};

}  // namespace banyan::persist

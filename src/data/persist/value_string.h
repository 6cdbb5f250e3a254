// Strings in RDB.
//
// Threads   None; the caller owns the entry, or holds its partition's lock.
// Failure   See values.h.
#pragma once

#include <memory>
#include <string>

#include "data/persist/rdb_append.h"
#include "data/persist/value_loader.h"
#include "data/persist/value_progress.h"

namespace banyan::persist {

// A piece of it; see value_progress.h.
bool append_text(std::string& out, const store::Entry& entry, Compression compression,
                 ValueProgress& progress);
// The first needs the whole payload, and is quicker. `key` must outlive the loader.
Result<store::Entry*> load_text(RdbReader& reader, Bytes key);
std::unique_ptr<ValueLoader> text_loader(Bytes key);

}  // namespace banyan::persist

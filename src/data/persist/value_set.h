// Sets in RDB: written as `set` (one string per member) or `set_intset`, since Redis 7.0 knows no
// `set_listpack`; read in all three forms.
//
// Threads   None; the caller owns the entry, or holds its partition's lock.
// Failure   See values.h. A set without members, which Redis never writes and skips, loads as null.
#pragma once

#include <string>

#include "base/result.h"
#include "data/persist/rdb_append.h"
#include "data/persist/rdb_format.h"
#include "data/persist/value_loader.h"
#include "data/persist/value_progress.h"
#include "data/store/entry.h"
#include "data/values/encoding_limits.h"

namespace banyan::persist {

RdbType set_rdb_type(const store::Entry& entry);
// A piece of it; see value_progress.h.
bool append_set(std::string& out, const store::Entry& entry, Compression compression,
                ValueProgress& progress);
// For the type `set`, and for the other two.
std::unique_ptr<ValueLoader> set_loader(Bytes key, const values::EncodingLimits& limits);
Result<store::Entry*> load_packed_set(RdbReader& reader, RdbType type, Bytes key,
                                      const values::EncodingLimits& limits);

}  // namespace banyan::persist

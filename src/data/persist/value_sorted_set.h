// Sorted sets in RDB: written as `zset_listpack` while small, as `zset_2` when large; read in these
// and the two older forms.
//
// Threads   None; the caller owns the entry, or holds its partition's lock.
// Failure   See values.h. A sorted set without members, which Redis never writes and skips, loads
//           as null.
#pragma once

#include <string>

#include "data/persist/rdb_append.h"
#include "data/persist/rdb_format.h"
#include "data/persist/value_loader.h"
#include "data/persist/value_progress.h"
#include "data/store/entry.h"
#include "data/values/encoding_limits.h"

namespace banyan::persist {

RdbType sorted_set_rdb_type(const store::Entry& entry);
// A piece of it; see value_progress.h.
bool append_sorted_set(std::string& out, const store::Entry& entry, Compression compression,
                       ValueProgress& progress);
// For the types `zset` and `zset_2`, and for the other two.
std::unique_ptr<ValueLoader> sorted_set_loader(RdbType type, Bytes key,
                                               const values::EncodingLimits& limits);
Result<store::Entry*> load_packed_sorted_set(RdbReader& reader, RdbType type, Bytes key,
                                             const values::EncodingLimits& limits);

}  // namespace banyan::persist

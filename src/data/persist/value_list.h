// Lists in RDB: written as what Redis 7.0 writes, read in every form that Redis ever wrote.
//
// Threads   See values.h.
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

inline constexpr RdbType kListType = RdbType::list_quicklist_2;

constexpr bool is_list(RdbType type) {
  return type == RdbType::list || type == RdbType::list_ziplist ||
         type == RdbType::list_quicklist || type == RdbType::list_quicklist_2;
}

// A piece of it; see value_progress.h.
bool append_list(std::string& out, const store::Entry& entry, Compression compression,
                 ValueProgress& progress);

// A list without elements, which old versions could write, loads as null.
std::unique_ptr<ValueLoader> list_loader(RdbType type, Bytes key,
                                         const values::EncodingLimits& limits);

}  // namespace banyan::persist

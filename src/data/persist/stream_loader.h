// Reads streams as RDB holds them (value_stream.h).
//
// Threads   None.
// Failure   See value_loader.h. Every block, ID, name and reference is checked.
#pragma once

#include <memory>

#include "data/persist/load_options.h"
#include "data/persist/rdb_format.h"
#include "data/persist/value_loader.h"

namespace banyan::persist {

// Requires: is_stream(type).
std::unique_ptr<ValueLoader> stream_loader(RdbType type, Bytes key, const LoadOptions& options);

}  // namespace banyan::persist

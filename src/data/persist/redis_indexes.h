// Reads the definitions that RediSearch saves, in its encodings 17 to 27 (versions 2.0 to 8.10).
//
// Threads   None.
// Failure   See saved_indexes.h.
#pragma once

#include "data/persist/index_command.h"
#include "data/persist/module_reader.h"

namespace banyan::persist {

Result<std::vector<IndexCommand>> read_redis_indexes(ModuleReader& in, std::uint64_t encoding);

}  // namespace banyan::persist

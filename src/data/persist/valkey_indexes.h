// Reads the definitions that valkey-search saves as protocol buffers. The contents of its indexes
// are passed over, because Banyan builds its own from the keys.
//
// Threads   None.
// Failure   See saved_indexes.h.
#pragma once

#include "data/persist/index_command.h"
#include "data/persist/module_reader.h"

namespace banyan::persist {

Result<std::vector<IndexCommand>> read_valkey_indexes(ModuleReader& in, std::uint64_t encoding);

}  // namespace banyan::persist

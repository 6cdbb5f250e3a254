// The values of opaque types (data/values/type.h) as RDB holds them: as values of a module, which a
// Redis with that module can load, too.
//
// Vocabulary   A *module value* is the type's name and encoding version in one number, then pairs
//              of an opcode and an operand (rdb_format.h).
// Threads      None.
// Failure      See value_loader.h. Every figure is checked.
#pragma once

#include <optional>
#include <string>

#include "base/hash.h"
#include "base/result.h"
#include "data/persist/rdb_append.h"
#include "data/persist/value_loader.h"
#include "data/persist/value_progress.h"
#include "data/store/entry.h"

namespace banyan::persist {

// A piece of it; see value_progress.h.
bool append_module_value(std::string& out, const store::Entry& entry, Compression compression,
                         ValueProgress& progress);

bool is_known_module(std::uint64_t module_id);
bool can_load_module(std::uint64_t module_id);  // its encoding version too

std::unique_ptr<ValueLoader> module_loader(Bytes key, const HashSecret& secret);

}  // namespace banyan::persist

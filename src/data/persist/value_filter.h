// Filters as RDB holds them: values of RedisBloom's module types, which a Redis with that module
// can load, too. Their figures are those of data/sketches/saved_form.h.
//
// Vocabulary   A *module value* is the type's name and encoding version in one number, then pairs
//              of an opcode and an operand (rdb_format.h).
// Threads      None.
// Failure      load_filter(): corrupt, or need_more; every figure is checked.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "data/persist/rdb_append.h"
#include "data/persist/rdb_reader.h"
#include "data/persist/value_progress.h"
#include "data/store/entry.h"

namespace banyan::persist {

// A piece of it; see value_progress.h.
bool append_filter(std::string& out, const store::Entry& entry, Compression compression,
                   ValueProgress& progress);

bool is_filter_module(std::uint64_t module_id);

// What follows the number `module_id`.
Result<store::Entry*> load_filter(RdbReader& reader, std::uint64_t module_id, Bytes key);

}  // namespace banyan::persist

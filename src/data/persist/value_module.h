// The values of opaque types (data/values/type.h) as RDB holds them: as values of a module, which a
// Redis with that module can load, too.
//
// Vocabulary   A *module value* is the type's name and encoding version in one number, then pairs
//              of an opcode and an operand (rdb_format.h). A type that has its own type byte has
//              only the operands.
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

// Whether Banyan has the type of this module, and knows its encoding version.
bool can_load_module(std::uint64_t module_id);

constexpr RdbType opaque_rdb_type(values::Type type) {
  return describe(type).rdb_type == 0 ? RdbType::module_2 : RdbType{describe(type).rdb_type};
}
// `payload` may be only the beginning of the value.
std::optional<values::Type> opaque_type_of(RdbType type, Bytes payload);
inline std::optional<values::Type> opaque_type_of_dump(Bytes dump) {
  if (dump.empty()) return std::nullopt;
  return opaque_type_of(RdbType{static_cast<std::uint8_t>(dump[0])}, dump.substr(1));
}
// Returns null if values of this type are not opaque.
std::unique_ptr<ValueLoader> opaque_loader(RdbType type, Bytes key, const HashSecret& secret);

}  // namespace banyan::persist

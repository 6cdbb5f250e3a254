// Loads a value both at once and as a large value whose bytes arrive one by one, and checks that
// the two agree on whether it is valid.
#pragma once

#include "base/check.h"
#include "data/persist/large_value.h"
#include "data/persist/values.h"

namespace banyan::persist {

inline Result<OwnedEntry> load_both_ways(RdbType type, Bytes payload) {
  const values::EncodingLimits limits;
  RdbReader reader(payload);
  const Result<store::Entry*> whole = load_value(reader, type, "key", {.limits = limits});
  OwnedEntry entry(whole.value_or(nullptr));
  LargeValue large({.key = "key", .type = type, .meta = {}, .payload = payload}, {});
  Result<bool> is_complete = false;
  for (std::size_t taken = 0, end = 0; is_complete == false && end <= payload.size(); ++end) {
    if (end - taken < large.needed()) continue;
    Bytes input = payload.substr(taken, end - taken);
    is_complete = large.read(input);
    taken = end - input.size();
  }
  CHECK(whole.has_value() == (is_complete == true));
  if (!whole) return std::unexpected(whole.error());
  CHECK(large.payload_bytes() == reader.position());
  CHECK((OwnedEntry(large.take()) == nullptr) == (entry == nullptr));
  return entry;
}

// `operands` are what follows the number of the module's type.
inline Result<OwnedEntry> load_operands(std::uint64_t module_id, Bytes operands) {
  std::string payload;
  append_length(payload, module_id);
  return load_both_ways(RdbType::module_2, payload.append(operands));
}

}  // namespace banyan::persist

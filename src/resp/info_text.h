// Parses the text of a reply to INFO or CLUSTER INFO, whoever has sent it: Banyan, Redis, Valkey or
// a proxy. Each user chooses the fields that it needs.
//
// Vocabulary   A *field* is a line "name:value". A value may be a *list* of *items*, as in
//              "slave0:ip=10.0.0.2,port=6379".
// Invariants   The results point into the text that was passed.
// Threads      Any; pure functions.
// Failure      None. Headings and other lines that are not fields are skipped.
#pragma once

#include <optional>
#include <vector>

#include "base/number.h"
#include "base/take_until.h"

namespace banyan::resp {

struct InfoField {
  Bytes name, value;
};

// Returns all fields, in their order.
inline std::vector<InfoField> info_fields(Bytes text) {
  std::vector<InfoField> fields;
  while (!text.empty()) {
    Bytes line = trim(take_until(text, '\n'));
    if (line.starts_with('#') || !line.contains(':')) continue;
    const Bytes name = take_until(line, ':');
    fields.push_back({name, line});
  }
  return fields;
}

// Returns the value of the first field with this name, or an empty text if there is none.
inline Bytes info_field(Bytes text, Bytes name) {
  for (const InfoField& field : info_fields(text))
    if (field.name == name) return field.value;
  return {};
}

// Returns the value of the first item with this name, or an empty text if there is none.
inline Bytes info_item(Bytes list, Bytes name, char separator = ',') {
  while (!list.empty())
    if (Bytes item = take_until(list, separator); take_until(item, '=') == name) return item;
  return {};
}

// Returns the number in the name of a field such as "db12" or "slave0", if it has this prefix.
inline std::optional<std::int64_t> info_index(Bytes name, Bytes prefix) {
  if (!name.starts_with(prefix)) return std::nullopt;
  const std::optional<std::int64_t> index = parse_int(name.substr(prefix.size()));
  return index && *index >= 0 ? index : std::nullopt;
}

}  // namespace banyan::resp

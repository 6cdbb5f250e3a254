// Held: the value of a key on a server, as DUMP returns it, with functions that compare the values
// of two servers.
//
// Threads   None; values and pure functions.
#pragma once

#include <optional>
#include <string>

#include "base/time.h"
#include "data/persist/dump.h"

namespace banyan::changes {

struct Held {
  std::string dump{};  // empty if the key does not exist
  std::optional<UnixMs> expires_at{};
};

// Returns the key in the form that it has in a snapshot. The key must exist, and the result holds
// views of the arguments.
Result<persist::DumpedKey> as_rdb_key(Bytes name, const Held& held);

// A checksum of the whole value in a dump. It does not depend on how the value is encoded, on the
// order of a set or hash, or on the times that a stream keeps for its consumers. It is zero for an
// empty dump.
std::uint64_t checksum_of(Bytes dump);

inline bool have_same_value(Bytes first_dump, Bytes second_dump) {
  return first_dump == second_dump || checksum_of(first_dump) == checksum_of(second_dump);
}

}  // namespace banyan::changes

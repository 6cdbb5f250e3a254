// Held: what a key holds on a server, as DUMP returns it, and whether two servers hold the same.
//
// Threads   None; values and pure functions.
#pragma once

#include <optional>
#include <string>

#include "base/time.h"
#include "data/persist/rdb_parser.h"

namespace banyan::changes {

struct Held {
  std::string dump{};  // empty: there is no such key
  std::optional<UnixMs> expires_at{};
};

// The key as a snapshot would have it. The result refers to the arguments. Requires: it exists.
Result<persist::RdbKey> as_rdb_key(Bytes name, const Held& held);

// A checksum of the whole value in a dump. It does not depend on how the value is encoded, on the
// order of a set or hash, or on the times that a stream keeps for its consumers. It is zero for an
// empty dump.
std::uint64_t checksum_of(Bytes dump);

inline bool have_same_value(Bytes first_dump, Bytes second_dump) {
  return first_dump == second_dump || checksum_of(first_dump) == checksum_of(second_dump);
}

}  // namespace banyan::changes

// Formats the writes that a node must drop, because its new primary never had them, as input for
// `redis-cli --pipe`.
//
// Vocabulary   *Common* is the end of the last whole command, or whole transaction, that both nodes
//              have. Everything after it is dropped.
// Invariants   The text contains the SELECT commands that it needs. It contains only what clients
//              wrote: no PING or REPLCONF, no messages, and no deletions of expired keys or of
//              slots that moved to another node.
// Threads      None; a pure function.
#pragma once

#include <cstdint>
#include <string>

#include "protocols/replication/types.h"

namespace banyan::replication {

struct Dropped {
  std::string text;
  std::uint64_t writes = 0;
};

// `stream` begins with a whole command at the offset `start`, with `database` selected. An
// incomplete command at its end is left out.
Dropped dropped_after(std::int64_t common, Bytes stream, std::int64_t start, int database);

}  // namespace banyan::replication

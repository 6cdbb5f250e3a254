// Extensions: the part of a PING, PONG or MEET behind its gossip: names of the sender, its shard,
// and forgotten nodes; between Banyan servers also what replicas and failovers need.
//
// Vocabulary   An extension is its length, its type, and data padded to 8 bytes.
// Invariants   A label that Redis or Valkey could not read back from nodes.conf counts as empty:
//              one invalid name must not keep other members from starting.
// Threads      None.
// Failure      Extensions of unknown types are skipped; a wrong length is an error.
#pragma once

#include "protocols/cluster/gossip.h"
#include "protocols/cluster/wire.h"

namespace banyan::cluster {

std::uint16_t count_extensions(const Gossip& gossip);
void write_extensions(Writer& out, const Gossip& gossip);
Result<> read_extension(Reader& in, bool is_from_ours, Gossip& gossip);

}  // namespace banyan::cluster

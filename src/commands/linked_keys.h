// The keys that a command reaches through the links of a time series, although no word names them
// (Flag::follows_links).
//
// Invariants   In a cluster, no link is followed out of its slot, so the declared locks suffice.
// Threads      The caller holds the locks of the declared keys.
#pragma once

#include "commands/context.h"
#include "commands/spec.h"

namespace banyan::commands {

inline bool links_need_locks(const store::Keyspace& keyspace) {
  return keyspace.is_threaded() && !keyspace.has_slots();
}

// Returns the names that the value links to. The entry may be null, or of any type.
std::vector<Bytes> linked_names(const store::Entry* entry);

// Adds the partitions that a command with these keys may need. Requires: links_need_locks().
void add_linked_locks(const Context& context, unsigned database, const CommandSpec& spec,
                      std::span<const store::Key> keys, store::LockSet& locks);

}  // namespace banyan::commands

// Writes values with ordinary commands, if they are large, or if the target does not take them with
// RESTORE, because it lacks their format or the user may not run that command.
//
// Invariants   A value is built under a temporary name and then renamed, so its key never holds a
//              part of it. That name follows from the key, so the next attempt removes a leftover.
// Threads      One thread, which must not be that of the main loop. The calls block.
#pragma once

#include "changes/large_key.h"
#include "data/store/entry.h"
#include "programs/backup/restoring/servers.h"

namespace banyan::backup {

struct DumpedKey {
  changes::Key key{};
  std::string payload{};
  UnixMs expiry = kNoExpiry;
};

// Whether this error of RESTORE says that the server cannot read the payload.
bool is_about_payload(Bytes error);
// Returns a name that begins with the key, and has its slot. `slots` is 1024 for the slots of
// Codis.
std::string temporary_name(Bytes key, std::uint32_t slots);

// Returns the size of the longest argument of the commands for this value.
std::size_t longest_argument(const store::Entry& entry);

// The error for a value that has expired, or was evicted or lost, while it was being built.
inline constexpr Bytes kValueVanished = "ERR no such key";
// Returns for each key what RESTORE would have answered: success, BUSYKEY or another error.
Servers::Answers write_piecewise(Servers& servers, std::span<const DumpedKey* const> keys,
                                 bool replaces);
// The same for one key, whose value is `entry` instead of its payload.
Servers::Answer write_piecewise(Servers& servers, const DumpedKey& key, const store::Entry& entry,
                                bool replaces);
// Changes nothing, and returns why the commands for such a key would be refused, or an empty
// string.
std::string try_piecewise(Servers& servers, const changes::Key& key, values::Type type,
                          bool replaces);

}  // namespace banyan::backup

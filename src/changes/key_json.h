// Converts one key of an RDB stream to one line of JSON.
//
//   {"db":0,"key":"k","type":"hash","expires_at":1767225600000,"value":[["field","value"],...]}
//
// Text         Text that is not valid UTF-8 is written as {"hex":"ff00"}.
// Values       A string is a text, and a list or set is an array of texts. A hash field is [field,
//              value], followed by its expiry time in milliseconds if it has one. A member of a
//              sorted set is [member, score]. A stream is an object with entries and groups.
// Threads      None.
// Failure      The errors of the value loader are returned.
#pragma once

#include <cstdint>

#include "data/persist/owned_entry.h"
#include "data/persist/rdb_parser.h"
#include "data/store/entry.h"
#include "json/writer.h"

namespace banyan::changes {

// Loads one key of an RDB stream. The entry is null if nothing is left of the key.
Result<persist::OwnedEntry> load_entry(const persist::RdbKey& key);

// Writes the object shown above, with `first` in front of its members. `entry` is what load_entry()
// returned for `key`.
void write_key(json::Writer& out, json::Members first, std::uint64_t database,
               const persist::RdbKey& key, const store::Entry& entry);
// The same for a key whose value cannot be loaded, such as that of a module. Its type is "unknown",
// and its value is `stored` in hexadecimal.
void write_unknown_key(json::Writer& out, json::Members first, std::int64_t database, Bytes name,
                       Bytes stored);

}  // namespace banyan::changes

// One key of an RDB stream as one line of JSON.
//
//   {"db":0,"key":"k","type":"hash","expires_at":1767225600000,"value":[["field","value"],...]}
//
// Text         That is no UTF-8 stands as {"hex":"ff00"}.
// Values       string: a text. list, set: texts. hash: [field, value], or with the milliseconds of
//              its expiry behind. zset: [member, score]. stream: an object with entries and groups.
// Threads      None.
// Failure      What the loader of values reports.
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

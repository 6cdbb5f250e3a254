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

#include <string>

#include "data/persist/owned_entry.h"
#include "data/persist/rdb_parser.h"
#include "data/store/entry.h"

namespace banyan::changes {

// One key of an RDB stream: as an entry, and as one line of the above. The entry is null, and the
// line empty, if nothing is left of the key.
Result<persist::OwnedEntry> load_entry(const persist::RdbKey& key);
Result<std::string> json_key(std::uint64_t database, const persist::RdbKey& key);
std::string json_text(Bytes text);
std::string json_hex(Bytes bytes);                  // {"hex":"ff00"}
std::string json_value(const store::Entry& entry);  // for tests

}  // namespace banyan::changes

// Elements: what values of all types are made of, as users read and change them: a field of a hash,
// a member of a set, the whole of a string.
//
// Vocabulary   The *version* of an element is the SHA-1 of its value; empty: there is no such
//              element. It has a *name* where its type has one: a field, a member, an index, an id.
// Invariants   An element is changed only if it still has the version that the user has seen. Keys
//              and fields keep their expiry. No call costs a server more than a page of elements.
// Threads      None; pure functions.
#pragma once

#include <string>

#include "client/link.h"
#include "operations/survey.h"

namespace banyan::dashboard {

// The primary that has the key. `group`: its name, needed if there are several without slots.
Result<std::string> find_home(const Survey& survey, Bytes key, Bytes group);

// Reply: type, time to live in ms, number of elements (bytes of a string), what `from` has to be
// for the next page ("": there is none), and for each element its name, value, length and version;
// then the version of the key, if these are all. Long values are cut.
client::Words read_elements(const std::string& key, const std::string& from);

// Makes one of these scripts fail with MOVED unless its server has this version of the SlotMap: a
// change must not come behind the last one that a move takes along.
client::Words guard_by_map(client::Words script, std::uint64_t version);

struct Edit {
  std::string key, type, name, version;
  std::string value = {};
  std::vector<std::string> fields = {};  // of a new entry of a stream, each with its value
  bool removes = false;
};
// Reply: 1; or what the element is instead: value, length and version; or the other type of the
// key.
client::Words change_element(const Edit& edit);

struct SeenKey {
  std::string key, type;
  std::int64_t size = 0;
  std::string version = {};  // empty: any
};
// Removes the key, or sets its time to live (-1: none), if it is still as it was seen.
// Reply: 1 or 0.
client::Words change_key(const SeenKey& seen, const std::string& order, std::int64_t ttl_ms);

// Reply, for the first groups of a stream: name, consumers, pending, lag or null, and the oldest
// pending entries as XPENDING has them.
client::Words read_consumer_groups(const std::string& key);
struct Pending {
  std::string group, id, consumer;
};
// Gives the entry to `heir`, or without one acknowledges it, if that consumer still has it.
// Reply: 1 or 0.
client::Words settle_pending(const std::string& key, const Pending& entry, const std::string& heir);

}  // namespace banyan::dashboard

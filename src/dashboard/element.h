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
#include "dashboard/survey.h"

namespace banyan::dashboard {

// The primary that has the key. `group`: its name, needed if there are several without slots.
Result<std::string> find_home(const Survey& survey, Bytes key, Bytes group);

// Reply: type, time to live in ms, number of elements (bytes of a string), what `from` has to be
// for the next page ("": there is none), and for each element its name, value, length and version.
// Long values are cut.
client::Words read_elements(const std::string& key, const std::string& from);

// Makes one of these scripts fail with MOVED unless its server has this version of the SlotMap: a
// change must not come behind the last one that a move takes along.
client::Words guard_by_map(client::Words script, std::uint64_t version);

struct Edit {
  std::string key, type, name, version;
  std::string value = {};
  bool removes = false;
};
// Reply: 1; or what the element is instead: value, length and version; or the other type of the
// key.
client::Words change_element(const Edit& edit);

// Removes the key, or sets its time to live (-1: none), if its type and size are still these.
// Reply: 1 or 0.
client::Words change_key(const std::string& key, const std::string& type, std::int64_t size,
                         const std::string& order, std::int64_t ttl_ms);

}  // namespace banyan::dashboard

// Elements: the parts of a value that users read and change, such as a field of a hash, a member of
// a set, or the whole of a string. This file also has the scripts that change them.
//
// Vocabulary   The *version* of an element is the SHA-1 of its value. It is empty if the element
//              does not exist, or is too long to be compared. An element has a *name* if its type
//              provides one: a field, a member, an index, an entry ID or a path in a document.
// Invariants   An element is changed only if it still has the version that the user has seen. Keys
//              and fields keep their expiry times. A script checks the length of a value before it
//              reads it, wherever a command for that exists.
// Threads      None; pure functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "programs/dashboard/core/document_path.h"
#include "programs/dashboard/core/key_home.h"

namespace banyan::dashboard {

// Strings up to kStringBytesMax are shown in full, and other elements up to kShownBytesMax.
inline constexpr std::int64_t kStringBytesMax = 1 << 20, kShownBytesMax = 32 << 10;
// A script needs about a millisecond to read and compare a value of this length.
inline constexpr std::int64_t kComparedBytesMax = 128 << 10;
// No command tells the length of a document's text, so its memory decides whether it is read.
inline constexpr std::int64_t kComparedMemoryMax = 2 * kComparedBytesMax;

struct Element {
  std::string name = {};
  std::string value = {};                // shorter than `length` if it was not read in full
  std::vector<std::string> fields = {};  // of a stream entry, each followed by its value
  std::int64_t length = 0;               // of the value, or of all fields
  std::string version = {};
};

Element make_element(std::string name, std::string value);
std::string version_of(Bytes value);
// Returns the version of a key that consists of these elements, in any order.
std::string version_of_all(const std::vector<Element>& elements);
// Returns STRLEN, HLEN and so on, or an empty text for a type without such a command.
Bytes size_command_of(Bytes type);

struct Edit {
  std::string key, type, name, version;
  std::string value = {};
  std::vector<std::string> fields = {};  // of a new entry of a stream, each with its value
  bool removes = false;
  bool is_careful = false;    // a change that could delay the server is refused
  bool is_confirmed = false;  // a list element is compared even if it may be huge
};
// The reply is one of these:
//   1                           The element has been changed.
//   [value, length, version]    The element is different. The version of a long value is empty.
//   a bulk string               The key has this other type.
//   a simple string             This is why the change is impossible, or would delay the server.
client::Words change_element(const Home& home, const Edit& edit);

struct SeenKey {
  std::string key, type;
  std::optional<std::int64_t> size = {};  // none: the size is not checked
};
// These change the key if it still has the type and the size. The reply is 1 if it does, or else 0.
// A value whose size cannot be known has none of the sizes that a caller may name.
client::Words delete_key(const Home& home, const SeenKey& seen);
client::Words expire_key(const Home& home, const SeenKey& seen, std::int64_t ttl_ms);  // -1: never

struct Pending {
  std::string group, id, consumer;
};
// If the entry is still pending for the same consumer, gives it to `new_consumer`, or acknowledges
// it if `new_consumer` is empty. The reply is 1 or 0.
client::Words settle_pending(const Home& home, const std::string& key, const Pending& entry,
                             const std::string& new_consumer);

}  // namespace banyan::dashboard

// Reads the values of hashes and JSON documents, for indexing and for replies.
//
// Vocabulary   A *capture* is a copy of the indexed values of one key. An index keeps none. It
//              takes one before a write, to learn what it must remove afterwards.
// Threads      The caller holds the lock of the key's partition, or reads it shared.
#pragma once

#include "data/json_path/path.h"
#include "data/store/entry.h"
#include "search/requests/request.h"

namespace banyan::search {

// Source: a field of hashes, or a path into documents.
class Source {
 public:
  Source(Bytes path, bool is_json);

  const std::string& text() const { return *text_; }
  // Returns null for a hash, and for a path that is not valid.
  const json_path::Path* path() const { return path_ ? &*path_ : nullptr; }
  // Returns the first value that the load finds.
  Value load(const Load& how, const store::Entry& entry, UnixMs now) const;

 private:
  std::unique_ptr<const std::string> text_;  // the path points into it
  std::optional<json_path::Path> path_;
};

// Returns an error if a field of a JSON index has no valid path.
Result<> check_paths(const Definition& definition);
// Returns an error if the index needs a library that is not installed.
Result<> check_libraries(const Definition& definition);

struct Captured {
  enum class State : std::uint8_t { missing, present, invalid };
  State state = State::missing;
  // Doubles for NUMERIC and GEO, vectors in a row for VECTOR, and packed texts for the other types.
  // A place is its geohash, and a GEOSHAPE is its Box.
  Bytes values = {};
  bool operator==(const Captured& other) const {
    return state == other.state && same_bytes(values, other.values);
  }
};

// Returns the vectors of a key that is indexed with them. The result may lie in `room`.
Bytes read_vectors(const Source& source, const vectors::Space& space, const store::Entry& entry,
                   std::string& room);

void capture(const Source& source, const Field& field, const store::Entry& entry, std::string& out);
// Removes from `in` what capture() has written. A field that had expired before `as_of` is missing.
Captured take_captured(Bytes& in, UnixMs as_of);

// Returns when the next field of a hash expires after `as_of`, which may be never. The result is
// nullopt if all its fields have expired.
std::optional<UnixMs> next_field_expiry(const store::Entry& entry, UnixMs as_of);

}  // namespace banyan::search

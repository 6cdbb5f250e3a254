// Computes what the commands for indexes, aliases, synonyms and dictionaries do to a catalog. A
// server, a coordinator, and the programs that read files and streams all use these functions.
//
// Threads   None; pure functions.
// Failure   The errors have the texts of RediSearch 2.10, which libraries test for.
#pragma once

#include "search/schema/catalog.h"

namespace banyan::search {

struct Change {
  Catalog entries = {};
  // The index whose keys must be deleted before the change is merged.
  std::optional<std::string> purged = {};
  std::optional<std::int64_t> count = {};  // the reply, unless that is OK
};

// The error of FT._MERGE if an entry is later than that in the base which the command names.
inline constexpr Bytes kChangedMeanwhile = "CONFLICT The definition has been changed meanwhile";

// `words` are a command for which resp::index_command_of() has a name.
// `unread_items` are those of the lists of words that a filter has kept out of the catalog.
Result<Change> plan_change(const Catalog& catalog, std::span<const Bytes> words, UnixMs now,
                           std::size_t unread_items = 0);
// The same for a command in a file or a stream. One that has no effect here is not an error, and
// the deletions of keys are commands of their own.
Result<Catalog> plan_replayed_change(const Catalog& catalog, std::span<const Bytes> words);

// The catalogs of all databases, for programs that have no indexes.
class Catalogs {
 public:
  Result<> replay(std::uint64_t database, std::span<const Bytes> words);
  std::map<std::uint64_t, Catalog> by_database;
};

// Commands differ in their error for an unknown index. This is the text of Redis 8.8.
inline std::unexpected<Error> index_not_found(Bytes name) {
  return fail_with_code("INDEX_NOT_FOUND", "Index not found: " + std::string(name.substr(0, 256)));
}
inline std::unexpected<Error> unknown_index() { return fail_as_redis("Unknown index name"); }

}  // namespace banyan::search

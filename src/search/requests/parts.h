// What a coordinator and a shard send each other. The coordinator sends FT._PART with a Scope and
// the client's command, and the shard replies with a Part.
//
// Vocabulary   A *shard* is a primary with some of the keys. It *answers for* a slot if it had all
//              keys of that slot at the moment at which its matches were exact.
// Threads      None; values.
// Failure      decode() refuses bytes that encode() cannot have made.
#pragma once

#include <bitset>

#include "base/slot_counts.h"
#include "search/rows/pipeline.h"
#include "search/schema/catalog.h"

namespace banyan::search {

using Slots = std::bitset<kClusterSlots>;

struct Scope {
  // The number of slots in the deployment. With 0, the shard answers for all its keys.
  std::uint32_t slot_count = 0;
  // For sharded groups, the version of the slot map by which the shard was chosen. If the shard has
  // stored a later one, keys may have left it, and it answers for nothing.
  std::uint64_t map_version = 0;
  Slots slots = {};

  std::string encode() const;
  static Result<Scope> decode(Bytes bytes);
};

struct Part {
  Slots slots = {};          // for which the shard answers
  std::string catalog = {};  // encoded; the index that it has used, and the alias that led there
  std::string error = {};    // the line of an error reply, or empty
  std::uint64_t total = 0;
  bool is_partial = false;  // the rows are those of a grouping (rows/grouping.h)
  std::string rows =
      {};  // packed, and not checked by decode(); for FT.PROFILE, the profile comes first

  // The rows come last, so the caller may append further ones.
  std::string encode() const;
  static Result<Part> decode(Bytes bytes);
};

inline std::unexpected<Error> damaged_part() {
  return fail("a shard has sent a damaged part of the answer");
}

// What FT.INFO reports of one index. A part carries it as its only row.
struct Figures {
  double documents = 0, terms = 0, records = 0, posting_bytes = 0, document_bytes = 0;
  double failures = 0, scanned_share = 1, vector_bytes = 0, unlinked_vectors = 0;
  std::string last_error = {}, last_error_key = {};
  std::string build_error = {};  // why the index is not being built; a line of an error reply
  unsigned dialects = 0;         // has a bit for each that a query has used

  double memory_bytes() const { return posting_bytes + document_bytes + vector_bytes; }
  Row as_row() const;
  // Adds the figures of one shard. The scan has got as far as on the slowest.
  void add(const Row& row);
  void add(const Figures& other);  // only the sums
};

}  // namespace banyan::search

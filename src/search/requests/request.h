// Request: FT.SEARCH or FT.AGGREGATE, parsed and bound to the fields of an index. A coordinator and
// its shards parse the same words with the same definition, and so agree on the slots of the rows.
//
// Vocabulary   A *load* reads one value from a document. A *column* is a cell that the reply shows.
// Threads      None; a value.
// Failure      An option that Banyan lacks is refused by its name.
#pragma once

#include <chrono>
#include <set>

#include "search/rows/pipeline.h"
#include "search/schema/definition.h"

namespace banyan::search {

// The limit for the offset plus the count of FT.SEARCH, as in Redis.
inline constexpr std::int64_t kResultsMax = 1'000'000;
inline constexpr std::size_t kStagesMax = 256, kColumnsMax = 4096;

struct Load {
  // `everything` gives a list of all names and values.
  enum class Kind : std::uint8_t { field, key, score, everything, distance };
  Kind kind = Kind::field;
  std::string path = {};
  bool is_number = false, is_folded = false;
  std::size_t slot = 0;
  std::size_t distance = 0;  // its number in Request::distances
};

// The distance of a document from the vector of a clause, under a name that the query gives it.
struct Distance {
  std::string name, field;
  std::string parameter;  // the name of the one that holds the vector
};

// A KNN clause. Its distance is the first of the request.
struct Nearest {
  std::size_t count = 0;
  std::optional<std::size_t> extra_width = {};  // EF_RUNTIME
  bool avoids_graph = false;
  std::size_t slot = 0;  // of the distance
};

struct Column {
  std::string name;
  std::size_t slot = 0;
  bool is_everything = false;
};

// What the parser of the query needs besides its text.
struct QueryOptions {
  unsigned dialect = 1;
  bool is_verbatim = false, keeps_stop_words = false, is_in_order = false;
  std::optional<std::uint32_t> slop = {};
  std::string language = {};  // empty means that of the index
  std::map<std::string, std::string, std::less<>> parameters = {};
  std::optional<Words> fields = {};  // INFIELDS
};

// The slots of a row of FT.SEARCH. The values of RETURN follow them.
enum SearchSlot : std::uint8_t { kKeySlot, kScoreSlot, kSortSlot, kFirstReturnedSlot };

struct Request {
  bool is_aggregation = false;
  std::string index = {};
  Words queries = {};  // a document must match all of them; FILTER and GEOFILTER add one each
  QueryOptions options = {};
  std::optional<std::set<std::string, std::less<>>> keys = {};  // INKEYS
  std::optional<std::chrono::milliseconds> timeout = {};
  std::string lacking_scorer = {};      // one of Redis's other scorers, if SCORER names it
  std::optional<Nearest> nearest = {};  // the queries are then its filter
  std::vector<Distance> distances = {};

  std::vector<Load> loads = {};
  std::vector<Column> columns = {};

  // Only for FT.SEARCH.
  bool with_content = true, with_scores = false, with_sort_keys = false, is_descending = false;
  std::optional<Load> sort_by = {};
  std::optional<std::size_t> sort_field = {};  // its number in the definition
  std::size_t offset = 0, count = 10;

  // Only for FT.AGGREGATE.
  std::vector<Stage> stages = {};
  std::size_t cursor_count = 0;  // 0 means that there is no cursor
  std::chrono::milliseconds cursor_idle_max{300'000};

  // Whether the reply shows scores, or depends on them for its order.
  bool needs_scores() const;
  // Whether FT.SEARCH returns the nearest documents in the order of their distances.
  bool is_sorted_by_nearness() const;
  // The stages that each shard runs, and those that the coordinator then runs on all their rows.
  std::vector<Stage> stages_of_shard(bool may_group) const;
  std::vector<Stage> stages_of_coordinator() const;
};

}  // namespace banyan::search

// Request: a command that reads an index, parsed and bound to the fields of that index. A
// coordinator and its shards parse the same words with the same definition, and so agree on the
// slots of the rows.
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

inline constexpr std::size_t kStagesMax = 256, kColumnsMax = 4096;
inline constexpr std::int64_t kAnyCount = std::int64_t{1} << 53;

enum class Scorer : std::uint8_t {
  bm25std,
  bm25std_norm,
  bm25std_tanh,
  bm25,
  tfidf,
  tfidf_docnorm,
  dismax,
  docscore,
  hamming
};
enum class Expander : std::uint8_t { stems, synonyms, sounds };

// What the settings of a server say. The proxy has none, and leaves the limits to the shards.
struct Defaults {
  unsigned dialect = 1;
  Scorer scorer = Scorer::bm25std;
  unsigned tanh_factor = 4;
  std::size_t prefix_min = 1;
  std::int64_t results_max = INT32_MAX, aggregated_max = kAnyCount, groups_max = kAnyCount;
  std::chrono::milliseconds cursor_idle_max{300'000};
  std::uint64_t seed = 0;  // of random samples
};

struct Load {
  // `everything` gives a list of all names and values, without the payload that `path` names. The
  // kinds from `score` on are not read from the key. `nearness` is the distance by which FT.HYBRID
  // has chosen the document.
  enum class Kind : std::uint8_t {
    field,
    key,
    everything,
    distance,
    score,
    nearness,
    reason,
    matched_terms
  };
  Kind kind = Kind::field;
  std::string path = {};
  bool is_number = false, is_folded = false;
  bool shows_all = false;  // for `everything`: also the score and the language
  bool is_array = false;   // of all matches of a JSONPath, as from dialect 3 on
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
  std::optional<Words> fields = {};       // INFIELDS
  std::optional<Expander> expander = {};  // otherwise all of them apply
  std::size_t prefix_min = 1;
  // Banyan runs a few queries that the dialect forbids in Redis. FT.EXPLAIN refuses them too,
  // because it is used to validate queries.
  bool is_strict = false;
  Bytes clause = {};  // of FT.HYBRID, if the query is a part of one

  Bytes language_in(const Definition& definition) const {
    return language.empty() ? definition.language : language;
  }
};

// One clause HIGHLIGHT or SUMMARIZE.
struct Marking {
  bool is_summary = false;
  Words fields = {};  // none means all
  std::string open = "<b>", close = "</b>";
  std::size_t fragments = 3, words = 20;
  std::string separator = "... ";
};

// The options of FT.SPELLCHECK. A row has a word of the query, a proposal, and the number of
// documents with that proposal. A row without a proposal is about the word itself, and one without
// a word counts all documents.
struct Spelling {
  unsigned edits = 1;
  Words included = {}, excluded = {};  // dictionaries
};

// The slots of a row of FT.SEARCH. The values of RETURN follow them.
enum SearchSlot : std::uint8_t { kKeySlot, kScoreSlot, kSortSlot, kFirstReturnedSlot };

struct Request {
  enum class Command : std::uint8_t {
    search,
    aggregate,
    hybrid,
    tag_values,
    spelling,
    explanation
  };
  enum class Profile : std::uint8_t { none, limited, full };

  Command command = Command::search;
  Defaults defaults = {};
  Profile profile = Profile::none;
  std::string index = {};
  Words queries = {};  // a document must match all of them; FILTER and GEOFILTER add one each
  QueryOptions options = {.dialect = defaults.dialect, .prefix_min = defaults.prefix_min};
  std::optional<std::set<std::string, std::less<>>> keys = {};  // INKEYS
  std::optional<std::chrono::milliseconds> timeout = {};
  Scorer scorer = defaults.scorer;
  unsigned tanh_factor = defaults.tanh_factor;
  std::string payload = {};             // for the scorer HAMMING
  std::optional<Nearest> nearest = {};  // the queries are then its filter
  std::vector<Distance> distances = {};

  std::vector<Load> loads = {};
  std::vector<Column> columns = {};

  // Only for FT.SEARCH.
  bool with_content = true, with_scores = false, with_sort_keys = false, is_descending = false;
  std::optional<Load> sort_by = {};
  std::optional<std::size_t> sort_field = {};  // its number in the definition; also for FT.TAGVALS
  std::size_t offset = 0, count = 10;
  std::vector<Marking> markings = {};
  std::optional<std::size_t> payload_slot = {}, reason_slot = {}, language_slot = {};

  // For FT.AGGREGATE and FT.HYBRID.
  std::vector<Stage> stages = {};
  std::size_t cursor_count = 0;  // 0 means that there is no cursor
  std::chrono::milliseconds cursor_idle_max = defaults.cursor_idle_max;
  // The two searches of FT.HYBRID: that for the text, and then that for the vector.
  std::vector<Request> branches = {};

  Spelling spelling = {};
  bool has_lines = false;  // for FT.EXPLAINCLI

  bool is_search() const { return command == Command::search; }
  bool has_load(Load::Kind kind) const { return std::ranges::count(loads, kind, &Load::kind) > 0; }
  bool shows_scores() const { return is_search() ? with_scores : has_load(Load::Kind::score); }
  // Whether the reply shows scores, or depends on them for its order.
  bool needs_scores() const;
  // Whether FT.SEARCH returns the nearest documents in the order of their distances.
  bool is_sorted_by_nearness() const;
  // The stages that each shard runs, and those that the coordinator then runs on all their rows.
  std::vector<Stage> stages_of_shard() const;
  std::vector<Stage> stages_of_coordinator() const;
};

inline std::unexpected<Error> vectors_not_allowed(Bytes clause) {
  return fail_with_code("VECTOR_NOT_ALLOWED",
                        "Vector expressions are not allowed in FT.HYBRID " + std::string(clause));
}

}  // namespace banyan::search

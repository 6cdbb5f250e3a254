// Query: the tree of a parsed query, in the dialects of RediSearch.
//
// Invariants   Words and tags are folded as the index folds them. Stop words have been dropped.
// Threads      None; a value.
// Failure      An error names the offset in the query, as RediSearch's do.
#pragma once

#include <bitset>

#include "search/analysis/shapes.h"
#include "search/requests/request.h"

namespace banyan::search {

inline constexpr std::size_t kQueryBytesMax = 1 << 20, kQueryPartsMax = 32768, kQueryDepthMax = 128;

using FieldSet = std::bitset<kFieldsMax>;

struct Query {
  enum class Kind : std::uint8_t {
    nothing,
    everything,
    all_of,
    any_of,
    negation,
    optional,
    term,     // a word or a tag
    pattern,  // all words or tags that `text` matches
    range,
    radius,
    vector_range,  // `text` is the vector, `high` the radius and `low` EPSILON
    missing,
    shape  // `text` is the shape
  };
  enum class Form : std::uint8_t { prefix, suffix, infix, wildcard, fuzzy };

  // Returns whether this pattern matches the word, and how much work that takes.
  bool matches(Bytes word) const;
  std::int64_t work_of_matching(Bytes word) const {
    const std::int64_t of_byte = form == Form::fuzzy      ? 1 << (2 * edits)
                                 : form == Form::wildcard ? 1
                                                          : 0;
    return 16 + of_byte * std::ssize(word) / 2;
  }
  bool has_part(Kind wanted) const {
    return kind == wanted || std::ranges::any_of(children, [wanted](const Query& each) {
             return each.has_part(wanted);
           });
  }

  Kind kind = Kind::nothing;
  std::string text = {};
  Form form = Form::prefix;
  unsigned edits = 0;
  Relation relation = Relation::within;
  bool is_exact = false;  // a word of a phrase, which stands only for itself
  // The first is true for the words that expand_words() has added, and the second for those of them
  // that are looked up among the stems and sounds.
  bool is_added = false, is_stem = false;
  std::optional<bool> is_phonetic = {};
  // The number of the field. A term or a pattern without one is searched in the text fields.
  std::optional<std::size_t> field = {};
  std::shared_ptr<const FieldSet> text_fields = {};  // null means all
  // The bounds of a range, which both belong to it. For a radius, the longitude and the latitude.
  double low = 0, high = 0, metres = 0;
  bool excludes_low = false, excludes_high = false;  // as the range was written
  double weight = 1;
  // These limit where the words of an all_of may stand.
  std::optional<std::uint32_t> slop = {};
  bool is_in_order = false;
  std::vector<Query> children = {};
};

// The vector that a clause names, and the number of its field.
struct FieldVector {
  std::size_t field;
  Bytes vector;  // it lies in the options
};
Result<FieldVector> find_vector(Bytes field, Bytes parameter, const QueryOptions& options,
                                const Definition& definition);

Result<Query> parse_query(const Request& request, const Definition& definition);

// Replaces each word by the alternatives that it stands for: its stem, its synonyms and its sound.
// A word that the index would have divided stands for all its parts (expansion.cc).
Result<> expand_words(Query& query, const Request& request, const Definition& definition,
                      const std::function<Words(Bytes word)>& synonyms_of);

// Returns the text of FT.EXPLAIN (explanation.cc).
std::string explain(const Query& query, const Request& request, const Definition& definition);
// Returns a word as explanations show it.
std::string spelled(const Query& word);

}  // namespace banyan::search

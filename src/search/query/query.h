// Query: the tree of a parsed query, in the dialects 1 and 2 of RediSearch.
//
// Invariants   Words and tags are folded as the index folds them. Stop words have been dropped.
// Threads      None; a value.
// Failure      An error names the offset in the query, as RediSearch's do.
#pragma once

#include <bitset>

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
    missing
  };
  enum class Form : std::uint8_t { prefix, suffix, infix, wildcard, fuzzy };

  // Returns whether this pattern matches the word.
  bool matches(Bytes word) const;

  Kind kind = Kind::nothing;
  std::string text = {};
  Form form = Form::prefix;
  unsigned edits = 0;
  bool is_stemmed = false;
  // The number of the field. A term or a pattern without one is searched in the text fields.
  std::optional<std::size_t> field = {};
  std::shared_ptr<const FieldSet> text_fields = {};  // null means all
  // The bounds of a range, which both belong to it. For a radius, the longitude and the latitude.
  double low = 0, high = 0, metres = 0;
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

}  // namespace banyan::search

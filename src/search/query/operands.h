// Operands: parses the leaves of a query, which are words, phrases, lists of tags and ranges.
// parser.cc joins them with operators.
//
// Vocabulary   A Parsed result is *empty* if it consisted only of stop words. An operator treats
//              such an operand as if it had not been written.
// Threads      None.
#pragma once

#include "search/query/query.h"
#include "search/text/lexer.h"

namespace banyan::search {

using Parsed = Result<std::optional<Query>>;
using TextFields = std::shared_ptr<const FieldSet>;

class Operands {
 public:
  Operands(Lexer& lexer, const QueryOptions& options, const Definition& definition)
      : lexer_(lexer), options_(options), definition_(definition) {}

  // These begin at the lexer's next token, which for the last three follows the opening symbol.
  Parsed parse_text(const TextFields& fields);
  Result<Query> parse_tags(const Token& name);
  Result<Query> parse_brackets(const Token& name);
  Result<Query> parse_comparison(const Token& name, Bytes comparison);
  Result<Query> parse_missing();

  // Returns null for an unknown field in dialect 1, where that matches nothing.
  Result<const Field*> find_field(const Token& name, std::optional<FieldType> type) const;
  // Takes a word or a parameter, and returns its value.
  Result<std::string> take_value();
  Result<double> take_number();
  std::unexpected<Error> syntax_error() const;
  Result<> expect(Bytes symbol);
  // Must be called for each node, so that a query cannot grow beyond its limit.
  Result<> count_part();

 private:
  Result<std::string> value_of(const Token& token) const;
  Result<Query> make_term(const Token& token, bool keeps_case);
  Parsed parse_fuzzy(const TextFields& fields);
  Parsed parse_phrase(const Token& token, const TextFields& fields);
  Result<Query> parse_tag(const Field& field);
  Result<Query> parse_radius(const Token& name, double longitude, double latitude);
  Result<Query> parse_shape(const Token& name, Relation relation);
  Result<Query> parse_vector_range(const Token& name);
  bool is_stop_word(Bytes word) const;

  Lexer& lexer_;
  const QueryOptions& options_;
  const Definition& definition_;
  std::size_t parts_ = 0, vector_ranges_ = 0, shape_bytes_ = 0;
};

}  // namespace banyan::search
